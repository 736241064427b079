"""Build layers from the generator's reference frames, and store them."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import partial
from itertools import islice
from pathlib import Path
from typing import Any
from zipfile import ZipFile

import numpy as np
from safetensors.numpy import load, save

from tempcons.base.runtime.progress import track
from tempcons.base.runtime.streams import opencv_in_one_thread, prefetch
from tempcons.compositing.baking.bake import bake_surface
from tempcons.compositing.baking.close_up import (
    SIZE as CLOSE_UP_SIZE,
    STYLE_DETAIL_SIGMA,
    needs_close_up,
    render_close_up,
)
from tempcons.compositing.baking.glasses_fit import fit_glasses
from tempcons.compositing.clip_layers import Background, Blend, ClipLayer, Replacement, SceneLayers
from tempcons.compositing.fade_out import FadeOut
from tempcons.compositing.image_ops import GRID, load_crop
from tempcons.compositing.layer import Layer
from tempcons.compositing.layers.accessory import Glasses
from tempcons.compositing.layers.surface import Surface
from tempcons.compositing.reference_frames import CropRenderer, ReferenceFrames, rank_frames
from tempcons.compositing.replacement import patches as replacement
from tempcons.compositing.replacement.morph import morph
from tempcons.compositing.replacement.paste import Patch
from tempcons.compositing.replacement.stitch_tuning import tune_borders
from tempcons.compositing.settings import LayerSpec, StitchConfig
from tempcons.compositing.style_layer.layer import StyleLayer
from tempcons.compositing.viewport import estimate_softness
from tempcons.consistency.edited_video import Rendering
from tempcons.faces.crop import side_px
from tempcons.faces.edited_crops import EditedCrops
from tempcons.faces.geometry import Geometry
from tempcons.networks.context import Context
from tempcons.video.buffer import RgbBuffer
from tempcons.video.clip_frames import Clip

MAX_BAKED_REFERENCES = 6  # maximum number of a scene's reference frames that go into a surface or an accessory
LAYER_FILE = "layer.zip"

EntryReader = Callable[[int], Iterator[bytes]]
"""Yields a layer's stored entries, from an index on. Replacements have one per reference frame, others per scene."""


@dataclass(frozen=True)
class LayerSource:
    """The inputs that a layer is built from."""

    clip: Clip
    geometry: Geometry  # the head geometry of all aligned frames
    edited: EditedCrops  # the edited reference frames, before the phases
    last: Rendering  # the reference frames after the phases and the motion step, or ``edited`` if none runs
    spec: LayerSpec
    before: Rendering | None = None  # the frames without the edit that ``last`` is compared with; None: the edit's own
    shown: range | None = None  # the ids of the only frames that will be rendered; None for all
    fade_out: FadeOut | None = None  # where a replacement leaves the frame as it is


def make_layer(source: LayerSource, config: StitchConfig, context: Context, quick: bool = False) -> ClipLayer:
    """Build a surface, accessory or replacement layer, or read it from the cache.

    Args:
        quick: render large faces only at the inversion's resolution.

    Raises:
        ConfigError: stitch tuning was requested for a style.
        KeyboardInterrupt: stopped by the user; the next run resumes stitch tuning.
    """
    geometry = source.geometry
    aligned = source.geometry.aligned
    spec = source.spec
    edited = source.edited
    references = geometry.select(np.searchsorted(geometry.aligned.frame_ids, edited.frame_ids))
    after = source.last.frames
    if config.tuning is not None:
        after = tune_borders(source.clip, references, spec.domain, source.last, config, context)
    style = None
    if edited.frame_filter is not None:
        is_preview = len(references) < len(geometry)  # a preview shouldn't wait for the flow of the whole clip
        clip = source.clip.at(edited.frame_ids) if is_preview else source.clip
        style = StyleLayer(clip, references, edited.frame_filter, spec, config)

    def make_entries() -> Iterator[bytes]:
        before = source.before or edited.unedited
        assert before is not None
        renderers: list[CropRenderer] = [partial(load_crop, before.frames), partial(load_crop, after)]
        size = after.size[0]
        options = context.family.device, context.trainer.used_precision
        if style:

            def close_up(mask_at: Callable[[int], np.ndarray]) -> CropRenderer:
                return render_close_up(source.last, references, mask_at, *options, STYLE_DETAIL_SIGMA)

            is_close_up = not quick and needs_close_up(source.last, references)
            heads = style.encode_heads(edited, after, close_up if is_close_up else None, source.shown)
            return iter(track(heads, "cutting out the edit", len(after)))
        region = "eyes" if spec.kind == "accessory" else spec.part if config.region == "face" else config.region
        if replacement.keeps_detail(spec, config) and not quick:
            renderers = [
                render_close_up(rendering, references, region, *options) for rendering in (before, source.last)
            ]
            size = max(size, CLOSE_UP_SIZE)
        size = max(GRID, min(size, int(side_px(references.aligned.quads).max())))  # at most the face's own size
        if spec.kind != "replacement":
            return (_bake_scene(source, references, scene, renderers, size) for scene in references.aligned.scenes)
        frames = (before.frames, after)
        is_every_frame = len(references) == len(geometry)
        patches = replacement.reference_patches(references, frames, renderers, size, spec, config, is_every_frame)
        return (patch.to_bytes() for patch in track(prefetch(patches), "cutting out the edit", len(after)))

    depends = {"source": source if style else replace(source, shown=None), "after": after, "stitch": config}
    depends |= {"quick": quick, "precision": context.trainer.used_precision}
    entries, key = _store_in_cache(make_entries, depends, context)
    if spec.kind != "replacement":
        kind = Surface if spec.kind == "surface" else Glasses
        last_ids = edited.frame_ids[[scene[-1] for scene in references.aligned.scenes]]

        def of_scene(number: int) -> tuple[Layer, bool]:
            target = aligned.scenes[number]
            scene = target if np.isin(last_ids, aligned.frame_ids[target]).any() else geometry.model_scenes[number]
            entry = next(entries(int(np.searchsorted(last_ids, aligned.frame_ids[scene[0]]))))
            return kind.from_arrays(load(entry)), scene == target

        return SceneLayers(key, aligned, of_scene)

    def as_layer(blends: Callable[[int], Iterator[Blend]], background: Background | None = None) -> Replacement:
        return Replacement(key, aligned, partial(_with_fade_out, blends, source), background)

    if style:
        from_id = partial(style.head_blends, entries)
        background = style.render_frame if config.recolour else None
        return as_layer(lambda first: from_id(aligned.frame_ids[first]), background)

    def blends(first: int) -> Iterator[Blend]:
        start = max(0, int(np.searchsorted(edited.frame_ids, aligned.frame_ids[first], "right")) - 1)
        rest = range(start, len(after))
        origin = int(np.searchsorted(aligned.frame_ids, edited.frame_ids[start]))
        frames = (references.aligned.select(rest), aligned.select(range(origin, len(geometry))), after.select(rest))
        pastes = replacement.plan_pastes(map(Patch.from_bytes, entries(start)), *frames, spec, config)
        return (partial(_paste_faded, paste) for paste in islice(pastes, first - origin, None))

    if not config.recolour or spec.domain == "in":
        return as_layer(blends)
    colours = replacement.style_colours(references.aligned.frames, after)
    return as_layer(blends, lambda _, frame, amount: replacement.map_colours(colours, frame, amount))


def _with_fade_out(blends: Callable[[int], Iterator[Blend]], source: LayerSource, first: int) -> Iterator[Blend]:
    for index, blend in enumerate(blends(first), first):
        yield blend if source.fade_out is None else source.fade_out.applied(blend, source.geometry, index)


def _bake_scene(
    source: LayerSource, references: Geometry, scene: range, renderers: list[CropRenderer], size: int
) -> bytes:
    """Bake and serialise the surface or the glasses of one scene."""
    ranked = [scene[index] for index in rank_frames(references.select(scene), MAX_BAKED_REFERENCES)]
    before, after = (lambda index, side, render=render: render(ranked[index], side) for render in renderers)
    best = ReferenceFrames(references.select(ranked), before, after, size)
    if source.spec.kind == "surface":
        layer: Layer = bake_surface(best, source.spec.surface)
    else:
        frame = RgbBuffer(source.clip.at(best.geometry.aligned.frame_ids).frames.take(0))
        layer = fit_glasses(best, estimate_softness(frame, best.geometry.points[0]), source.spec.tinted)
    return save({name: np.ascontiguousarray(array) for name, array in layer.to_arrays().items()})


def _paste_faded(paste: replacement.Paste, frame: np.ndarray, amount: float) -> np.ndarray:
    return paste(frame) if amount == 1 else morph(frame, paste(frame), amount)


def _store_in_cache(
    make: Callable[[], Iterable[bytes]], depends: dict[str, Any], context: Context
) -> tuple[EntryReader, str]:
    """Store a layer's entries. Return their reader and their cache key, a digest of all inputs and of this code."""

    def write(folder: Path) -> None:
        with opencv_in_one_thread(), ZipFile(folder / LAYER_FILE, "w") as archive:
            for index, data in enumerate(make()):
                archive.writestr(str(index), data)

    def read(first: int) -> Iterator[bytes]:
        with ZipFile(folder / LAYER_FILE) as archive:
            yield from map(archive.read, archive.namelist()[first:])

    folder = context.cache.get("stitch", depends, write)
    return read, folder.name
