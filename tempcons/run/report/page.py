"""Self-contained pages: images, videos, style and script are inside one HTML file."""

import io
import math
from base64 import b64encode
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

import cv2
import numpy as np
from jinja2 import Environment, PackageLoader, StrictUndefined
from PIL import Image

from tempcons import __version__
from tempcons.base.frames import reduced_size
from tempcons.video.display import VideoInfo
from tempcons.video.encode import VideoSettings
from tempcons.video.read import probe, read_pyav
from tempcons.video.write import even_size, write_video

TITLES = {
    "input": "aligned input",
    "direct": "direct edit",
    "phase1": "after phase 1",
    "phase2": "after phase 2",
    "moved": "after the motion step",
    "warp_alone": "direct edit + motion step",
    "source_alone": "source",
    "dvp": "Deep Video Prior",
    "wplus": "per-frame code optimisation",
}
# Limits of the x-t slices on a page: number of frames, and number of rows and columns.
SLICE_FRAMES, SLICE_SIDE = 300, 128
LONGEST_PX, CRF = 720, 20  # size limit and quality of full-frame previews on a page

templates = Environment(
    loader=PackageLoader("tempcons.run.report", "page_assets"),
    autoescape=True,
    undefined=StrictUndefined,
    trim_blocks=True,
    lstrip_blocks=True,
)
templates.globals["version"] = __version__


@dataclass(frozen=True)
class Video:
    """A video on a page, with the x-t slices of its rows."""

    name: str  # key among the page's videos
    title: str  # caption
    info: VideoInfo  # size, frames and rate
    source: str  # H.264 mp4, as a data URL
    slices: str  # the slices of all rows, side by side in one image, as a data URL
    slice_size: tuple[int, int]  # height (frames) and width (px) of one slice
    link: str  # target of the caption's link; empty for no link

    @classmethod
    def read(cls, path: Path, name: str = "", title: str = "", link: str = "") -> Video:
        """Read a video file. The slices of a large video are subsampled."""
        info = probe(path)
        name = name or path.stem
        step = math.ceil(max(info.size) / SLICE_SIDE)
        frames = read_pyav(info, range(min(len(info), SLICE_FRAMES)))
        sampled = np.stack([frame[::step, ::step].copy() for frame in frames])
        num_frames, _, width, _ = sampled.shape
        slices = io.BytesIO()
        Image.fromarray(sampled.reshape(num_frames, -1, 3)).save(slices, format="JPEG", quality=92, subsampling=0)
        return cls(
            name=name,
            title=title or title_of(name),
            info=info,
            source=data_url("video/mp4", path.read_bytes()),
            slices=data_url("image/jpeg", slices.getvalue()),
            slice_size=(num_frames, width),
            link=link,
        )


def write_preview(
    path: Path, frames: Iterable[np.ndarray], size: tuple[int, int], fps: float, is_draft: bool = False
) -> None:
    """Write full frames of ``size`` (H, W) as a preview video that is small enough to embed in a page.

    A draft is larger, and written sooner.
    """
    small = even_size(reduced_size(size, LONGEST_PX))
    copies = (cv2.resize(frame, small[::-1], interpolation=cv2.INTER_AREA) for frame in frames)
    write_video(path, copies, VideoSettings(fps, crf=CRF, is_draft=is_draft))


def title_of(variant: str) -> str:
    """Return a variant's display name."""
    return TITLES.get(variant, variant.replace("_", " "))


def data_url(mime_type: str, content: bytes) -> str:
    """Encode a file's content as a data URL."""
    return f"data:{mime_type};base64,{b64encode(content).decode()}"
