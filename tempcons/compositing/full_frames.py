"""Full frames: the edited face back in the frames of the source (paper, Section 3.4)."""

from collections.abc import Iterator, Sequence
from dataclasses import asdict, replace
from functools import lru_cache, partial
from pathlib import Path

import cv2
import numpy as np

from tempcons.compositing.arms import with_arms
from tempcons.compositing.between import carry
from tempcons.compositing.blinks import find_blinks, with_blinks
from tempcons.compositing.close_up import SIZE as CLOSE_UP
from tempcons.compositing.close_up import close_up
from tempcons.compositing.detail import Picture, detail_layers, leaves_eyes
from tempcons.compositing.filters import GRID, load
from tempcons.compositing.in_front import InFront, find_in_front
from tempcons.compositing.lips import own_lips
from tempcons.compositing.mask import edit_mask
from tempcons.compositing.paste import paste, paste_feathered, paste_poisson
from tempcons.compositing.patches import read_patches, write_patches
from tempcons.compositing.settings import StitchConfig
from tempcons.compositing.smoothing import GAPS, GAPS_BETWEEN_SOME
from tempcons.compositing.stitch_tuning import tune_borders
from tempcons.context import Context
from tempcons.faces.crop import side_px
from tempcons.frames import Frames, spread
from tempcons.progress import track
from tempcons.results import COME, Aligned, Change, Clip, Edited, Rendering
from tempcons.threads import ahead, opencv_in_one_thread

COLOUR_FRAMES = 16  # of the clip, to fit the colours of a look


def paste_faces(
    clip: Clip,
    aligned: Aligned,
    edited: Edited,
    last: Rendering,
    config: StitchConfig,
    context: Context,
    draft: bool = False,
) -> Clip:
    """The clip with the :func:`full_frames` of an edit; cached.

    Args:
        last: the last phase, or ``edited`` where there was none.
        draft: a large face is drawn no finer than it was learned.

    Raises:
        ConfigError: stitch tuning of an out-of-domain edit.
        KeyboardInterrupt: stopped by the user; the next run resumes stitch tuning.
    """
    after, key = last.frames, last.key
    if config.tuning is not None:
        after, key = tune_borders(clip, aligned, edited.domain, last, config, context)
    depends = {**asdict(config), "span": asdict(edited.span), "precision": context.trainer.used_precision}
    depends |= {"clip": clip.key, "aligned": aligned.key, "before": edited.key, "after": key, "draft": draft}

    def make(folder: Path) -> None:
        drawn, finer = aligned.at(edited.frame_ids), None
        if config.detail and edited.domain == "in" and not draft:
            region = edited.part if config.region == "face" else config.region
            how = context.family.device, context.trainer.used_precision
            finer = [close_up(one, drawn, region, *how, edited.glasses) for one in (edited.unedited, last)]
        shown = with_blinks(after, edited.frames, drawn) if edited.domain == "out" else after
        frames = full_frames(clip, drawn, edited.unedited.frames, edited, shown, config, finer, aligned)
        with opencv_in_one_thread():
            write_patches(folder / "patches.zip", clip.frames, track(frames, "pasting the face", len(clip.frames)))

    folder = context.cache.get("stitch", depends, make)
    return replace(clip, frames=read_patches(folder / "patches.zip", clip.frames), key=folder.name)


def full_frames(
    clip: Clip,
    aligned: Aligned,
    before: Frames,
    change: Change,
    after: Frames,
    config: StitchConfig,
    finer: Sequence[Picture] | None = None,
    every: Aligned | None = None,
    in_front: InFront | None = None,
) -> Iterator[np.ndarray]:
    """(H, W, 3) uint8 frames of the clip, one by one; those without a face stay as they are.

    Args:
        clip, aligned: the source and where its face is, in the frames that were drawn.
        before: the generator's frames without the edit, one for each of ``aligned``, for the source's detail.
        after: edited frames, one for each of ``aligned``.
        finer: functions that draw both as large as the face is; None: from these frames.
        every: where the face is in all frames, to those of which the change is carried; None: all were drawn.
        in_front: what hides the face; None: as these frames tell.
    """
    every = every or aligned
    colours = look_colours(aligned.frames, after) if config.recolour and change.domain == "out" else None
    hidden = lru_cache(1)(in_front or find_in_front(aligned, before.take))
    mask = edit_mask(aligned, before, after, change, config, hidden)
    if config.detail and change.domain == "in":
        drawn = finer or [partial(load, before), partial(load, after)]
        drawn_px = max(after.size[0], CLOSE_UP if finer else 0)
        size = max(GRID, min(drawn_px, int(side_px(aligned.quads).max())))  # no finer than the face is in the frame
        gaps = GAPS if len(every.frame_ids) == len(aligned.frame_ids) else GAPS_BETWEEN_SOME
        own_eyes = change.glasses is None and (change.spares_eyes or leaves_eyes(aligned, before, after))
        layers = detail_layers(aligned, drawn, size, change.glasses, gaps, own_eyes)
        shown = (layer.faded(mask(at, size)) for at, layer in enumerate(layers))
        if change.glasses in COME:
            shown = (with_arms(layer, aligned, at, hidden(at)) for at, layer in enumerate(shown))
        elif change.glasses is None and not own_eyes:
            blink = find_blinks(aligned)
            shown = (layer.faded(1 - cv2.resize(blink(at), (size, size))) for at, layer in enumerate(shown))
        carried = carry(ahead(shown), aligned, every, change.glasses)
        if change.spares_lips:
            lips = (cv2.resize(own_lips(every, at), (size, size)) for at in range(len(every.frame_ids)))
            carried = (layer.faded(1 - own) for layer, own in zip(carried, lips, strict=True))
        faces = (partial(paste, layer=layer) for layer in ahead(carried))
    else:
        blend = paste_poisson if config.mode == "poisson" else paste_feathered
        faces = (partial(blend, image=image, mask=mask(at, len(image))) for at, image in enumerate(after.stream()))
    quads = dict(zip(every.frame_ids.tolist(), every.quads, strict=True))
    shares = change.span.shares(clip.timestamps_s).tolist()
    for source, frame_id, share in zip(clip.frames.stream(), clip.frame_ids.tolist(), shares, strict=True):
        frame = source if colours is None else recolour(source, colours)
        if frame_id in quads:
            frame = next(faces)(frame, quads[frame_id])
        yield frame if share == 1 else cv2.addWeighted(frame, share, source, 1 - share, 0)


def look_colours(before: Frames, after: Frames) -> np.ndarray:
    """(3, 4) affine map of colours: what a look does to those of the face crops, by least squares over the clip.

    The rest of the frame takes them on too: it would keep the source's.
    """
    some = spread(len(before), COLOUR_FRAMES)
    old, new = (frames.take(some)[:, ::4, ::4].reshape(-1, 3).astype(np.float32) for frames in (before, after))
    return np.linalg.lstsq(np.column_stack([old, np.ones(len(old), np.float32)]), new, rcond=None)[0].T


def recolour(frame: np.ndarray, colours: np.ndarray) -> np.ndarray:
    """A frame (H, W, 3) uint8 after an affine map (3, 4) of its colours."""
    return np.rint(cv2.transform(frame.astype(np.float32), colours).clip(0, 255)).astype(np.uint8)
