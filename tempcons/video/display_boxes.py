"""The boxes of an MP4 or MOV that say how its video is displayed: HDR's mastering data, and the 3D and 360° flags.

PyAV can read these from a frame, but has no way to write them. So they are inserted into the finished file.

Sources: ISO/IEC 14496-12 (``mdcv``, ``clli``, ``amve``), Google's Spherical Video V2 (``st3d``, ``sv3d``), and FFmpeg's
headers for the layout of a frame's side data.
"""

import shutil
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

import av
import numpy as np
from av.sidedata.sidedata import Type

STEREO_CODES = {"top_bottom": 1, "left_right": 2}  # the only packings that an MP4 can declare
EQUIRECTANGULAR, CUBEMAP, TILE = 0, 1, 2  # FFmpeg's projections that an MP4 can declare
PER_CHROMATICITY, PER_CANDELA = 50_000, 10_000
VERSION = bytes(4)  # and the flags, with which some boxes begin
TO_SAMPLE_TABLE = {b"moov", b"trak", b"mdia", b"minf", b"stbl"}
OFFSET_TYPES = {b"stco": ">u4", b"co64": ">u8"}


def mastering_boxes(frame: av.VideoFrame) -> bytes:
    """Return the boxes for a frame's mastering display, light levels and viewing environment, as far as it has them."""
    boxes = b""
    if (mastering := side_data(frame, Type.MASTERING_DISPLAY_METADATA)) is not None:
        values = _fractions(mastering[:20])
        red, green, blue, white = np.rint(PER_CHROMATICITY * values[:8]).astype(int).reshape(4, 2)
        darkest, brightest = np.rint(PER_CANDELA * values[8:]).astype(int)
        boxes += _box(b"mdcv", struct.pack(">8H2I", *green, *blue, *red, *white, brightest, darkest))
    if (levels := side_data(frame, Type.CONTENT_LIGHT_LEVEL)) is not None:
        boxes += _box(b"clli", struct.pack(">2H", *levels[:2]))
    if (ambient := side_data(frame, Type.AMBIENT_VIEWING_ENVIRONMENT)) is not None:
        scaled = np.rint(_fractions(ambient[:6]) * (PER_CANDELA, PER_CHROMATICITY, PER_CHROMATICITY))
        boxes += _box(b"amve", struct.pack(">I2H", *scaled.astype(int)))
    return boxes


def stereo_box(mode: str | None) -> bytes:
    """Return the box for a packing of 3D video, given by Matroska's name; nothing if an MP4 can't declare it."""
    return _box(b"st3d", VERSION + bytes([STEREO_CODES[mode]])) if mode in STEREO_CODES else b""


def spherical_box(frame: av.VideoFrame) -> bytes:
    """Return the box for the projection of a frame of 360° video; nothing if it has none that an MP4 can declare."""
    mapping = side_data(frame, Type.SPHERICAL)
    if mapping is None or mapping[0] not in (EQUIRECTANGULAR, CUBEMAP, TILE):
        return b""
    pose = _box(b"prhd", VERSION + struct.pack(">3i", *mapping[1:4]))
    left, top, right, bottom, padding = mapping[4:9].view(np.uint32)
    if mapping[0] == CUBEMAP:
        projection = _box(b"cbmp", VERSION + struct.pack(">2I", 0, padding))
    else:
        projection = _box(b"equi", VERSION + struct.pack(">4I", top, bottom, left, right))
    return _box(b"sv3d", _box(b"svhd", VERSION + b"tempcons\0") + _box(b"proj", pose + projection))


def copy_with_boxes(source: Path, target: Path, boxes: bytes) -> None:
    """Copy a file whose index comes before its data, and add boxes to the description of its first track."""
    with source.open("rb") as file, target.open("wb") as copy:
        for kind, content in _leading_boxes(file):
            copy.write(_rewritten(kind, content, boxes, len(boxes)))
        shutil.copyfileobj(file, copy)


def _leading_boxes(file: BinaryIO) -> Iterator[tuple[bytes, bytes]]:
    """Read the kind and the content of each box, up to and with the index."""
    kind = b""
    while kind != b"moov":
        size, kind = struct.unpack(">I4s", file.read(8))
        yield kind, file.read(size - 8)


def _rewritten(kind: bytes, content: bytes, boxes: bytes, shift: int) -> bytes:
    """Return a box with ``boxes`` in its first sample description, and all positions in the file moved by ``shift``."""
    if kind in TO_SAMPLE_TABLE:
        children = b""
        for child, inner in _children(content):
            children += _rewritten(child, inner, boxes, shift)
            boxes = b"" if child == b"trak" else boxes
        return _box(kind, children)
    if kind == b"stsd":
        [(codec, description)] = _children(content[8:])
        return _box(kind, content[:8] + _box(codec, description + boxes))
    if kind in OFFSET_TYPES:
        offsets = np.frombuffer(content[8:], OFFSET_TYPES[kind])
        return _box(kind, content[:8] + (offsets + shift).astype(offsets.dtype).tobytes())
    return _box(kind, content)


def _children(content: bytes) -> Iterator[tuple[bytes, bytes]]:
    while content:
        size, kind = struct.unpack_from(">I4s", content)
        yield kind, content[8:size]
        content = content[size:]


def _box(kind: bytes, content: bytes) -> bytes:
    return struct.pack(">I4s", 8 + len(content), kind) + content


def side_data(frame: av.VideoFrame, kind: Type) -> np.ndarray | None:
    """Return one kind of a frame's side data as int32, or None if the frame lacks it."""
    data = frame.side_data
    return np.frombuffer(bytes(data[kind]), np.int32) if kind in data else None


def _fractions(pairs: np.ndarray) -> np.ndarray:
    """Divide (2N,) alternating numerators and denominators. A value that isn't set is 0."""
    return pairs[::2] / pairs[1::2].clip(1)
