"""Layers: made from the generator's keyframes, stored, and painted onto each frame of a person."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path
from typing import Any
from zipfile import ZipFile

import cv2
import numpy as np

from tempcons.cache import make_key
from tempcons.compositing import replacement
from tempcons.compositing.accessory import Glasses
from tempcons.compositing.bake import bake_surface
from tempcons.compositing.blinks import restore_blinks
from tempcons.compositing.close_up import SIZE as CLOSE_UP
from tempcons.compositing.close_up import render_close_up
from tempcons.compositing.glasses_fit import fit_glasses
from tempcons.compositing.image_ops import GRID, load
from tempcons.compositing.keyframes import Keyframes, Picture, rank_frames
from tempcons.compositing.mesh_layer import MeshLayer
from tempcons.compositing.paste import Patch
from tempcons.compositing.settings import LayerSpec, StitchConfig
from tempcons.compositing.stitch_tuning import tune_borders
from tempcons.compositing.surface import Surface
from tempcons.compositing.viewport import estimate_softness
from tempcons.context import Context
from tempcons.faces.crop import side_px
from tempcons.faces.geometry import Geometry
from tempcons.results import Clip, Edited, Rendering
from tempcons.runtime.progress import track
from tempcons.runtime.streams import opencv_in_one_thread
from tempcons.runtime.threads import read_ahead
from tempcons.video.buffer import RgbBuffer

BAKED = 6  # keyframes of a scene at most that go into a surface or an accessory
FILE = "layer.zip"

Painter = Callable[[np.ndarray, float], np.ndarray]
"""From a frame (H, W, 3) uint8 and an amount in (0, 1] to the frame with so much of an edit."""
Entries = Callable[[int], Iterator[bytes]]
"""The stored parts of a layer from an index on: one for each scene, or for each keyframe of a replacement."""


@dataclass(frozen=True)
class Layer:
    """An edit of one person."""

    painters: Callable[[int], Iterator[Painter]]  # for the aligned frames from an index on
    key: str
    colours: np.ndarray | None = None  # (3, 4) affine map by which all of each frame takes on a style's colours
    baked: Callable[[int], MeshLayer] | None = None  # of a scene, by its number; None for a replacement
    makes_room: bool = False  # see :class:`LayerSpec`


@dataclass(frozen=True)
class LayerSource:
    """What a layer is made from."""

    clip: Clip
    geometry: Geometry  # of all aligned frames
    edited: Edited  # the direct edit of the keyframes
    last: Rendering  # the same after the phases, or ``edited`` without them
    spec: LayerSpec


def make_layer(
    source: LayerSource,
    config: StitchConfig,
    context: Context,
    quick: bool = False,
    memory: dict[str, list[bytes]] | None = None,
) -> Layer:
    """A surface, an accessory or a replacement.

    Args:
        quick: a large face is rendered no finer than it was inverted.
        memory: where it is kept by its key; None: in the cache.

    Raises:
        ConfigError: stitch tuning of a style.
        KeyboardInterrupt: stopped by the user; the next run resumes stitch tuning.
    """
    geometry, spec, edited = source.geometry, source.spec, source.edited
    keyframes = geometry.select(np.searchsorted(geometry.aligned.frame_ids, edited.frame_ids))
    after, after_key = source.last.frames, source.last.key
    if config.tuning is not None:
        after, after_key = tune_borders(source.clip, keyframes, spec.domain, source.last, config, context)
    if spec.domain == "out":
        after = restore_blinks(after, edited.frames, keyframes)

    def make() -> Iterator[bytes]:
        pictures: list[Picture] = [partial(load, edited.unedited.frames), partial(load, after)]
        size = after.size[0]
        if replacement.keeps_detail(spec, config) and not quick:
            region = "eyes" if spec.kind == "accessory" else spec.part if config.region == "face" else config.region
            how = region, context.family.device, context.trainer.used_precision
            pictures, size = (
                [render_close_up(one, keyframes, *how) for one in (edited.unedited, source.last)],
                max(size, CLOSE_UP),
            )
        size = max(GRID, min(size, int(side_px(keyframes.aligned.quads).max())))  # no finer than the face in the frame
        if spec.kind != "replacement":
            return (_bake(source, keyframes, scene, pictures, size) for scene in keyframes.aligned.scenes)
        frames, are_all = (edited.unedited.frames, after), len(keyframes) == len(geometry)
        patches = replacement.keyframe_patches(keyframes, frames, pictures, size, spec, config, are_all)
        return (patch.to_bytes() for patch in track(read_ahead(patches), "cutting out the edit", len(after)))

    depends: dict[str, Any] = {
        "stitch": asdict(config),
        "spec": asdict(spec),
        "precision": context.trainer.used_precision,
        "quick": quick,
    }
    depends |= {"geometry": geometry.key, "before": edited.key, "after": after_key}
    entries, key = _cached(make, depends, context) if memory is None else _in_memory(make, depends, memory)
    if spec.kind != "replacement":
        kind = Surface if spec.kind == "surface" else Glasses
        return Layer(partial(_mesh_painters, kind, entries, geometry), key, baked=partial(_baked, kind, entries))

    def painters(first: int) -> Iterator[Painter]:
        aligned = geometry.aligned
        start = max(0, int(np.searchsorted(edited.frame_ids, aligned.frame_ids[first], "right")) - 1)
        rest, origin = range(start, len(after)), int(np.searchsorted(aligned.frame_ids, edited.frame_ids[start]))
        frames = keyframes.aligned.select(rest), aligned.select(range(origin, len(geometry))), after.select(rest)
        for index, paste in enumerate(
            replacement.plan_pastes(map(Patch.from_bytes, entries(start)), *frames, spec, config), origin
        ):
            if index >= first:
                yield partial(_faded, paste)

    recolours = config.recolour and spec.domain == "out"
    colours = replacement.style_colours(keyframes.aligned.frames, after) if recolours else None
    return Layer(painters, key, colours, makes_room=spec.makes_room)


def _bake(source: LayerSource, keyframes: Geometry, scene: range, pictures: list[Picture], size: int) -> bytes:
    """The surface or the glasses of one scene."""
    ranked = [scene[index] for index in rank_frames(keyframes.select(scene), BAKED)]
    before, after = (partial(_reordered, picture, ranked) for picture in pictures)
    best = Keyframes(keyframes.select(ranked), before, after, size)
    if source.spec.kind == "surface":
        return bake_surface(best, source.spec.surface).to_bytes()
    frame = source.clip.frames.take(int(np.searchsorted(source.clip.frame_ids, best.geometry.aligned.frame_ids[0])))
    return fit_glasses(
        best, estimate_softness(RgbBuffer(frame), best.geometry.points[0]), source.spec.tinted
    ).to_bytes()


def _reordered(picture: Picture, order: list[int], index: int, size: int) -> np.ndarray:
    return picture(order[index], size)


def _mesh_painters(
    kind: type[Surface] | type[Glasses], entries: Entries, geometry: Geometry, first: int
) -> Iterator[Painter]:
    scenes = geometry.aligned.scenes
    start = next(number for number, scene in enumerate(scenes) if first in scene)
    for scene, data in zip(scenes[start:], entries(start), strict=True):
        baked = kind.from_bytes(data)
        yield from (partial(_paint, baked, geometry, index) for index in scene if index >= first)


def _baked(kind: type[Surface] | type[Glasses], entries: Entries, scene: int) -> MeshLayer:
    return kind.from_bytes(next(entries(scene)))


def _paint(layer: MeshLayer, geometry: Geometry, index: int, frame: np.ndarray, amount: float) -> np.ndarray:
    buffer = RgbBuffer(frame)
    layer.paint(geometry.head(index), buffer, amount)
    return buffer.pixels


def _faded(paste: replacement.Paste, frame: np.ndarray, amount: float) -> np.ndarray:
    return paste(frame) if amount == 1 else cv2.addWeighted(paste(frame), amount, frame, 1 - amount, 0)


def _in_memory(
    make: Callable[[], Iterable[bytes]], depends: dict[str, Any], memory: dict[str, list[bytes]]
) -> tuple[Entries, str]:
    key = make_key("stitch", depends)
    parts = memory[key] = memory.pop(key) if key in memory else list(make())  # the latest comes last
    return lambda first: iter(parts[first:]), key


def _cached(make: Callable[[], Iterable[bytes]], depends: dict[str, Any], context: Context) -> tuple[Entries, str]:
    def write(folder: Path) -> None:
        with opencv_in_one_thread(), ZipFile(folder / FILE, "w") as archive:
            for index, data in enumerate(make()):
                archive.writestr(str(index), data)

    def read(first: int) -> Iterator[bytes]:
        with ZipFile(folder / FILE) as archive:
            yield from map(archive.read, archive.namelist()[first:])

    folder = context.cache.get("stitch", depends, write)
    return read, folder.name
