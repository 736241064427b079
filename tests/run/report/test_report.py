"""A run's output files are consistent, and its page is self-contained and escapes user text."""

import io
import json
from base64 import b64decode
from dataclasses import replace
from html.parser import HTMLParser
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest
from pages import FRAMES, HEIGHT, WIDTH, make_run, pair_masks, tinted
from PIL import Image
from small_family import small_context, small_family
from template_face import geometry_of
from tiny_family import FACE

from tempcons.base.frames import Frames
from tempcons.faces.aligned import Aligned
from tempcons.networks.flow import DISFlow
from tempcons.run.report.full_frames import compare_full_frames
from tempcons.run.report.page import Video
from tempcons.run.report.report import Run, draw_masks, write_report
from tempcons.video.read import probe
from tempcons.video.write import VideoSettings, write_video


@pytest.fixture(scope="module")
def run(tmp_path_factory) -> Run:
    return make_run(tmp_path_factory.mktemp("full"))


@pytest.fixture(scope="module")
def folder(run, tmp_path_factory) -> Path:
    folder = tmp_path_factory.mktemp("run")
    write_report(folder, run)
    return folder


@pytest.fixture(scope="module")
def html(folder) -> str:
    return (folder / "report.html").read_text(encoding="utf-8")


class Elements(HTMLParser):
    """Every element with its attributes."""

    def __init__(self, html: str) -> None:
        super().__init__()
        self.elements: list[tuple[str, dict]] = []
        self.feed(html)

    def handle_starttag(self, tag, attrs):
        self.elements.append((tag, dict(attrs)))

    def all(self, tag: str) -> list[dict]:
        return [attributes for name, attributes in self.elements if name == tag]


def test_files_are_named_in_the_manifest(folder):
    outputs = json.loads((folder / "manifest.json").read_text(encoding="utf-8"))["outputs"]
    assert {"input", "direct", "phase2", "side_by_side", "slices"} <= set(outputs)
    assert all((folder / name).stat().st_size for name in outputs.values())


def test_metrics_json_has_separate_controls_and_conditions(folder):
    metrics = json.loads((folder / "metrics.json").read_text(encoding="utf-8"))
    assert list(metrics) == ["direct", "phase2", "controls", "full_frames", "conditions"]
    assert list(metrics["controls"]) == ["smoothed_codes"]
    assert len((folder / "per_frame.csv").read_text(encoding="utf-8").splitlines()) == 1 + 3 * FRAMES


def test_page_is_self_contained(html):
    elements = Elements(html)
    addresses = [attrs[key] for _, attrs in elements.elements for key in ("src", "href", "srcset") if key in attrs]
    assert len(addresses) > 10
    assert all(address.startswith("data:") for address in addresses)
    assert "default-src 'none'" in elements.all("meta")[1]["content"]


def test_user_text_is_escaped(html):
    assert "<script>window" not in html
    assert "<img src=x" not in html
    assert len(Elements(html).all("script")) == 1


def test_composited_videos_come_first(html):
    shown = [attrs["data-name"] for attrs in Elements(html).all("figure") if "data-name" in attrs]
    assert shown == ["source", "direct", "result", "input", "direct", "phase2"]


def test_page_without_composited_videos_and_masks(run, tmp_path):
    write_report(tmp_path, replace(run, full={}, masks={}))
    html = (tmp_path / "report.html").read_text(encoding="utf-8")
    assert "How it was made" not in html
    assert "Flow and masks" not in html


def test_the_last_row_has_a_slice_too(run, tmp_path):
    assert write_report(tmp_path, replace(run, slice_row=1.0))["slices"].exists()


def test_full_frames_are_cached_and_downscaled(tmp_path, monkeypatch):
    monkeypatch.setattr("tempcons.run.report.page.LONGEST_PX", 48)
    source = tinted(0)
    quad = np.array([[10, 4], [10, 34], [40, 34], [40, 4]], float)
    clip = SimpleNamespace(frames=source, frame_ids=np.arange(FRAMES), fps=8.0, key="clip")
    # The last two frames show no face.
    ids = np.arange(FRAMES - 2)
    points = (FACE - 5)[None].repeat(len(ids), 0)
    quads = quad[None].repeat(len(ids), 0)
    geometry = geometry_of(Aligned(source.select(ids), ids, points, quads, np.ones(len(ids), bool), (), "a"))
    context = small_context(tmp_path, replace(small_family(), flow=DISFlow()))

    def compare(videos):
        return compare_full_frames(videos, {"seed": 0}, clip, geometry, context)

    full = compare({name: source.stream() for name in ("source", "result")})
    small, result = full
    assert (small.stem, result.stem, full[result]["sharpness"]) == ("source", "result", 1)
    info = probe(small)
    assert (len(info), info.size) == (FRAMES - 2, (36, 48))
    assert compare({name: iter(()) for name in ("source", "result")}) == full, "from the cache"


def test_slices_hold_every_row(tmp_path):
    for frames, size, rows in (
        (tinted(0), (FRAMES, WIDTH), HEIGHT),
        (Frames(np.zeros((400, 30, 200, 3), np.uint8)), (300, 100), 15),
    ):
        video = Video.read(write_video(tmp_path / "video.mp4", frames, VideoSettings(25)))
        slices = Image.open(io.BytesIO(b64decode(video.slices.partition(",")[2])))
        assert video.slice_size == size
        assert slices.size == (rows * size[1], size[0])


def test_masks_have_a_column_each():
    with_difference = draw_masks({1: pair_masks(True), 2: pair_masks(True)})
    without = draw_masks({1: pair_masks(False), 2: pair_masks(False)})
    assert with_difference.shape == (2 * 20 + 4, 5 * 20 + 4, 3)
    assert without.shape == (
        2 * 20 + 4,
        4 * 20 + 4,
        3,
    )
    assert with_difference[12, 44 + 15].tolist() == [255, 255, 255], "visible on the right"
