"""Files that come with a request or go with a response."""

from collections.abc import Sequence
from pathlib import Path, PureWindowsPath
from urllib.parse import quote

from aiohttp import web

from tempcons.errors import DiskFullError
from tempcons.studio.app.preview import Weighted, combine
from tempcons.studio.app.workspace import Workspace
from tempcons.studio.filters.file import SUFFIX, save_filter
from tempcons.studio.filters.folders import STEM_BYTES, truncate_name

SUFFIX_BYTES = 16
SOURCE = web.RequestKey("source", Path)  # the file that a request is about, for error messages


async def receive(request: web.Request, workspace: Workspace) -> Path:
    """Store a request's body in a new temporary folder, under the file name in its parameter ``name``.

    Raises:
        DiskFullError: it can't be written.
    """
    upload = PureWindowsPath(request.query.get("name", "").replace("\0", ""))  # splits at both kinds of slash
    name = (truncate_name(upload.stem, STEM_BYTES).strip(".") or "file") + truncate_name(upload.suffix, SUFFIX_BYTES)
    path = workspace.new_folder("uploads") / name
    try:
        with path.open("wb") as file:
            async for chunk in request.content.iter_chunked(1 << 20):
                file.write(chunk)
    except OSError as error:
        path.unlink(missing_ok=True)
        finding = f"{name} can't be copied to {workspace.options.temporary} ({error.strerror})"
        raise DiskFullError("page", finding, "free some space") from error
    return path


def download(data: bytes, name: str, content_type: str) -> web.Response:
    """Return a response that the browser saves as a file."""
    headers = {"Content-Disposition": f"attachment; filename*=UTF-8''{quote(name)}"}
    return web.Response(body=data, content_type=content_type, headers=headers)


async def download_filter(filters: Sequence[Weighted], labels: Sequence[str], workspace: Workspace) -> web.Response:
    """Return a response with the filters as one file for ``tempcons apply``."""
    path = workspace.new_folder("downloads") / f"filter{SUFFIX}"
    data = await workspace.paint(lambda: save_filter(path, combine(filters)).read_bytes())
    return download(data, f"{', '.join(dict.fromkeys(labels))}{SUFFIX}", "application/octet-stream")


def jpeg_response(jpeg: bytes, **headers: str) -> web.Response:
    """Return a response with a picture that the browser must not store."""
    return web.Response(body=jpeg, content_type="image/jpeg", headers={"Cache-Control": "no-store", **headers})
