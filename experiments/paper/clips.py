"""Download the clips of the study of twenty people from their publishers, and check each one's SHA-256."""

import argparse
import csv
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote

import pooch
import yaml

from tempcons.base.runtime.exit_codes import exit_on_error
from tempcons.base.settings.folders import CONF
from tempcons.errors import InputError

SOURCES = Path(__file__).with_name("clips.csv")
SERVER = "https://raw.githubusercontent.com"
TIMEOUT_S = 30


@dataclass(frozen=True)
class PublishedClip:
    """A file in a repository on GitHub, and the place where the study reads it."""

    address: str  # REPOSITORY/COMMIT/PATH
    sha256: str
    target: Path  # relative to the working directory
    licence: str


def published_clips() -> list[PublishedClip]:
    """Return the study's clips. Their files in conf/clip/people have the targets and the licences."""
    clips = []
    for row in csv.DictReader(SOURCES.read_text(encoding="utf-8").splitlines()):
        settings = yaml.safe_load((CONF / "clip" / "people" / f"{row['clip']}.yaml").read_text(encoding="utf-8"))
        address = f"{row['repository']}/{row['commit']}/{row['path']}"
        clips.append(PublishedClip(address, row["sha256"], Path(settings["path"]), settings["licence"]))
    return clips


def fetch_clips(clips: list[PublishedClip], server: str) -> None:
    """Download the clips that are missing. No file is replaced.

    Raises:
        InputError: after all were tried; it names each clip that couldn't be fetched.
    """
    problems = []
    for clip in clips:
        print(f"{clip.target}: {clip.licence}", flush=True)
        try:
            _fetch(clip, f"{server.rstrip('/')}/{quote(clip.address)}")
        except (OSError, ValueError) as error:
            problems.append(f"\n  {clip.target}: {error}")
    if problems:
        finding = f"{len(problems)} of {len(clips)} clips could not be fetched:{''.join(problems)}\n"
        raise InputError("clips", finding, "repeat the command to fetch only these")


def _fetch(clip: PublishedClip, url: str) -> None:
    """Download one clip; OSError if that fails, and ValueError if a file has another hash."""
    if clip.target.exists() and pooch.file_hash(str(clip.target)) != clip.sha256:  # pooch would replace it
        raise ValueError("another file has this name; move it away")
    downloader = pooch.HTTPDownloader(timeout=TIMEOUT_S)
    pooch.retrieve(url, clip.sha256, clip.target.name, clip.target.parent, downloader=downloader)


def main() -> None:
    """Fetch all clips into data/people."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", default=SERVER, help="a mirror that serves REPOSITORY/COMMIT/PATH")
    options = parser.parse_args()
    pooch.get_logger().setLevel("WARNING")
    with exit_on_error():
        fetch_clips(published_clips(), options.server)


if __name__ == "__main__":
    main()
