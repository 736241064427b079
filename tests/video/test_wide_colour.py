"""HDR, wide-gamut, 3D and 360° video stay what they are."""

import struct
from dataclasses import replace
from pathlib import Path

import av
import numpy as np
import pytest
from av.sidedata.sidedata import Type
from brushes import shared_clip
from videos import encode, moving_square, read_all

import tempcons
from tempcons.video.clip import ClipConfig, open_clip
from tempcons.video.colour import ACCURATE, BT709, BT2020, HD, Colour
from tempcons.video.companions import Part
from tempcons.video.output import RenderConfig, Targets, write_edited
from tempcons.video.read import probe
from tempcons.video.write import VideoSettings, write_video

pytestmark = pytest.mark.slow

PQ, HLG, P3, SRGB = 16, 18, 12, 13
MASTERING = "master-display=G(13250,34500)B(7500,3000)R(34000,16000)WP(15635,16450)L(10000000,1):max-cll=1000,400"
COLOURS = {"pq": Colour(BT2020, BT2020, PQ), "hlg": Colour(BT2020, BT2020, HLG), "p3": Colour(BT709, P3, SRGB)}
FILES = {"real pq": "inputs/hdr10.mov", "real p3": "inputs/defaults/display_p3.mov"}
EDITED = np.s_[8:40, 16:48]
PAINT = np.kron([[(170, 40, 60), (250, 250, 250)], [(20, 20, 20), (200, 150, 120)]], np.ones((16, 16, 1))).astype("u1")
KEPT = (Type.MASTERING_DISPLAY_METADATA, Type.CONTENT_LIGHT_LEVEL, Type.SPHERICAL)
RENDER = RenderConfig(label=False, lossless=False, crf=4)


def camera_clip(path: Path, colour: Colour, hdr_format: str = "yuv420p10le") -> Path:
    """Write a ramp from black to the brightest signal, with a coloured square."""
    frames = np.clip(2.5 * (moving_square(4) - 20.0), 0, 255).astype(np.uint8)
    with av.open(path, "w") as container:
        options = {"x265-params": f"log-level=error:{MASTERING}"} if colour.transfer == PQ else {}
        codec, pixel_format = ("libx265", hdr_format) if colour.is_hdr else ("libx264", "yuv420p")
        stream = container.add_stream(codec, 25, options, width=64, height=48, pix_fmt=pixel_format)
        context = stream.codec_context
        context.colorspace, context.color_primaries, context.color_trc = colour.space, colour.primaries, colour.transfer
        for frame in frames:
            container.mux(stream.encode(av.VideoFrame.from_ndarray(frame)))
        container.mux(stream.encode())
    return path


@pytest.fixture(params=[*COLOURS, *FILES])
def source(request, tmp_path) -> Path:
    name = request.param
    return shared_clip(FILES[name]) if name in FILES else camera_clip(tmp_path / "camera.mov", COLOURS[name])


def painted(source: Path, folder: Path, **render) -> dict[str, Path]:
    def edit(frames):
        for frame in frames:
            frame.write(EDITED, frame.read(EDITED), PAINT)
            yield frame

    return write_edited(Targets(folder), open_clip(ClipConfig(str(source))), edit, replace(RENDER, **render), "paint")


def signal(path: Path, pixel_format: str = "rgb48le") -> np.ndarray:
    with av.open(path) as video:
        frames = [frame.reformat(format=pixel_format, interpolation=ACCURATE) for frame in video.decode(video=0)]
    return np.stack([frame.to_ndarray() for frame in frames]).astype(float)


def display_data(path: Path) -> dict:
    with av.open(path) as video:
        frame = next(video.decode(video=0))
        data = {
            kind: np.frombuffer(bytes(item)[:80], np.int32) for kind, item in frame.side_data.items() if kind in KEPT
        }
    if Type.MASTERING_DISPLAY_METADATA in data:
        fractions = data[Type.MASTERING_DISPLAY_METADATA]
        data[Type.MASTERING_DISPLAY_METADATA] = fractions[::2] / fractions[1::2]
    return {"tags": (frame.color_primaries, frame.color_trc)} | {kind: data[kind].tolist() for kind in data}


@pytest.mark.parametrize("lossless", [False, True])
def test_the_result_has_the_sources_colours_and_looks_like_the_sdr_result(source, tmp_path, lossless):
    files = painted(source, tmp_path, lossless=lossless, layer=True)
    assert display_data(files["full"]) == display_data(files["layer"]) == display_data(source)
    centres = read_all(files["full"])[:, *EDITED][:, 8::16, 8::16].astype(int)
    assert np.abs(centres - PAINT[8::16, 8::16]).max() <= 8


def test_a_lossless_result_has_the_sources_pixels_outside_the_edit(source, tmp_path):
    difference = np.abs(signal(painted(source, tmp_path, lossless=True)["full"]) - signal(source))
    assert difference[:, *EDITED].mean() > 20 * 257
    difference[:, 4:44, 12:52] = 0  # with the reach of the decoder's interpolation of the chroma
    assert not difference.any()


def test_hdr_with_full_chroma_is_kept_in_rgb(tmp_path):
    source = camera_clip(tmp_path / "camera.mov", COLOURS["pq"], "yuv444p10le")
    result = painted(source, tmp_path, lossless=True)["full"]
    assert display_data(result) == display_data(source)
    assert np.abs(read_all(result)[:, *EDITED].astype(int) - PAINT).max() <= 2
    difference = np.abs(signal(result) - signal(source))
    difference[:, *EDITED] = 0
    assert not difference.any()


def test_the_layer_over_the_source_gives_the_result(tmp_path):
    source = camera_clip(tmp_path / "camera.mov", COLOURS["hlg"])
    files = painted(source, tmp_path, lossless=True, layer=True)
    layer = signal(files["layer"], "rgba64le")
    opacity = layer[..., 3:] / 65535
    composited = opacity * layer[..., :3] + (1 - opacity) * signal(source)
    assert np.abs(composited - signal(files["full"])).mean() < 2 * 257


def test_sdr_is_given_on_request(source, tmp_path):
    result = painted(source, tmp_path, keep_depth=False)["full"]
    assert (probe(result).colour, probe(result).depth) == (HD, 8)
    assert display_data(result) == {"tags": (BT709, BT709)}
    assert np.abs(read_all(result)[:, 42:].astype(int) - read_all(source)[:, 42:]).mean() < 3


def test_a_steadied_video_stays_hdr(tmp_path):
    source = camera_clip(tmp_path / "camera.mov", COLOURS["pq"])
    result = tempcons.steady(source, f"output.root={tmp_path}", f"output.cache={tmp_path}/cache").video
    assert display_data(result) == display_data(source)
    assert np.abs(signal(result) - signal(source)).mean() < 3 * 257


def box(kind: bytes, content: bytes) -> bytes:
    return struct.pack(">I", 8 + len(content)) + kind + content


@pytest.mark.parametrize("projection", [box(b"equi", struct.pack(">5I", 0, 1, 2, 3, 4)), box(b"cbmp", bytes(12))])
def test_the_3d_and_360_flags_are_copied_with_the_sound(tmp_path, projection):
    pose = box(b"prhd", struct.pack(">4i", 0, 90 << 16, -5 << 16, 0))
    boxes = box(b"st3d", bytes([0, 0, 0, 0, 1])) + box(
        b"sv3d", box(b"svhd", bytes(5)) + box(b"proj", pose + projection)
    )
    plain = encode(tmp_path / "plain.mp4", moving_square(10), sound_s=0.4)
    settings = VideoSettings(25, source=Part(plain), boxes=boxes)
    source = write_video(tmp_path / "sphere.mp4", moving_square(10), settings)
    result = painted(source, tmp_path)["full"]
    assert probe(result).stereo_mode == "top_bottom"
    assert display_data(result)[Type.SPHERICAL] == display_data(source)[Type.SPHERICAL]
    assert np.abs(read_all(result)[:, 42:].astype(int) - moving_square(10)[:, 42:]).mean() < 2
    with av.open(result) as video, av.open(plain) as original:
        assert list(map(bytes, video.demux(audio=0))) == list(map(bytes, original.demux(audio=0)))
