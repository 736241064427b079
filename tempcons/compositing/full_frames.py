"""Full frames: the edited face back in the frames of the source (paper, Section 3.4)."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import asdict, replace
from functools import partial
from itertools import dropwhile
from pathlib import Path

import cv2
import numpy as np

from tempcons.compositing.between import carry
from tempcons.compositing.blinks import with_blinks
from tempcons.compositing.close_up import close_up
from tempcons.compositing.in_front import InFront
from tempcons.compositing.layers import drawn_layers, keeps_detail
from tempcons.compositing.lips import own_lips
from tempcons.compositing.paste import Layer, paste, paste_feathered, paste_poisson
from tempcons.compositing.settings import StitchConfig
from tempcons.compositing.stitch_tuning import tune_borders
from tempcons.compositing.stored_layers import read_layers, write_layers
from tempcons.context import Context
from tempcons.frames import Frames, StreamedFrames, spread
from tempcons.progress import track
from tempcons.results import Aligned, Change, Clip, Edited, Rendering, Span
from tempcons.threads import ahead, opencv_in_one_thread

COLOUR_FRAMES = 16  # of the clip, to fit the colours of a look
LAYERS = "layers.zip"

# A frame id, and what pastes the edited face into that frame, (H, W, 3) uint8.
Face = tuple[int, Callable[[np.ndarray], np.ndarray]]


def paste_faces(
    clip: Clip,
    aligned: Aligned,
    edited: Edited,
    last: Rendering,
    config: StitchConfig,
    context: Context,
    draft: bool = False,
) -> Clip:
    """The clip with an edit, whose layers are cached; its frames are pasted as they are read.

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
    drawn, before = aligned.at(edited.frame_ids), edited.unedited
    after = with_blinks(after, edited.frames, drawn) if edited.domain == "out" else after

    def make(folder: Path) -> None:
        finer = None
        if keeps_detail(edited, config) and not draft:
            region = edited.part if config.region == "face" else config.region
            how = context.family.device, context.trainer.used_precision
            finer = [close_up(one, drawn, region, *how, edited.glasses) for one in (before, last)]
        are_all = len(drawn.frame_ids) == len(aligned.frame_ids)
        layers = drawn_layers(drawn, before.frames, edited, after, config, finer, are_all)
        with opencv_in_one_thread():
            write_layers(folder / LAYERS, track(ahead(layers), "cutting out the edit", len(after)))

    def frames_from(first: int) -> Iterator[np.ndarray]:
        rest = clip.only(range(first, len(clip.frames)))
        start = max(0, int(np.searchsorted(drawn.frame_ids, rest.frame_ids[0], "right")) - 1)
        some = range(start, len(after))
        every = aligned.only(np.flatnonzero(aligned.frame_ids >= drawn.frame_ids[start]))
        faces = faces_of(read_layers(folder / LAYERS, start), drawn.only(some), every, edited, after.only(some), config)
        return pasted(rest, faces, edited.span, look_colours(drawn.frames, after, edited, config))

    folder = context.cache.get("stitch", depends, make)
    frames = StreamedFrames((len(clip.frames), *clip.frames.size), frames_from)
    return replace(clip, frames=Frames(frames), key=folder.name)


def full_frames(
    clip: Clip,
    aligned: Aligned,
    before: Frames,
    change: Change,
    after: Frames,
    config: StitchConfig,
    in_front: InFront | None = None,
) -> Iterator[np.ndarray]:
    """(H, W, 3) uint8 frames of the clip, one by one, with an edit that was drawn on all of its faces.

    See :func:`drawn_layers` for the arguments.
    """
    layers = drawn_layers(aligned, before, change, after, config, in_front=in_front)
    faces = faces_of(layers, aligned, aligned, change, after, config)
    return pasted(clip, faces, change.span, look_colours(aligned.frames, after, change, config))


def faces_of(
    layers: Iterable[Layer], drawn: Aligned, every: Aligned, change: Change, after: Frames, config: StitchConfig
) -> Iterator[Face]:
    """How to paste each face of a clip, from the :func:`drawn_layers` of some, and their images ``after`` the edit."""
    places = zip(every.frame_ids.tolist(), every.quads, strict=True)
    if keeps_detail(change, config):
        carried = carry(ahead(layers), drawn, every, change.glasses)
        if change.spares_lips:
            carried = (without_lips(layer, every, at) for at, layer in enumerate(carried))
        for (frame_id, quad), layer in zip(places, ahead(carried), strict=True):
            yield frame_id, partial(paste, quad=quad, layer=layer)
    else:
        blend = paste_poisson if config.mode == "poisson" else paste_feathered
        for (frame_id, quad), image, hole in zip(places, after.stream(), layers, strict=True):
            yield frame_id, partial(blend, quad=quad, image=image, mask=1 - hole.keep)


def without_lips(layer: Layer, aligned: Aligned, at: int) -> Layer:
    """The layer of the frame at a position, which leaves the person's own lips."""
    return layer.faded(1 - cv2.resize(own_lips(aligned, at), layer.keep.shape))


def pasted(clip: Clip, faces: Iterator[Face], span: Span, colours: np.ndarray | None) -> Iterator[np.ndarray]:
    """(H, W, 3) uint8 frames of the clip with their faces, as far as the edit shows, in a look's ``colours`` (3, 4)."""
    faces = dropwhile(lambda face: face[0] < clip.frame_ids[0], faces)
    face, shares = next(faces, None), span.shares(clip.timestamps_s).tolist()
    for source, frame_id, share in zip(clip.frames.stream(), clip.frame_ids.tolist(), shares, strict=True):
        frame = source if colours is None else recolour(source, colours)
        if face is not None and face[0] == frame_id:
            frame, face = face[1](frame), next(faces, None)
        yield frame if share == 1 else cv2.addWeighted(frame, share, source, 1 - share, 0)


def look_colours(before: Frames, after: Frames, change: Change, config: StitchConfig) -> np.ndarray | None:
    """(3, 4) affine map of colours: what a look does to those of the face crops, by least squares over the clip.

    The rest of the frame takes them on too: it would keep the source's. None for other edits, or without ``recolour``.
    """
    if not config.recolour or change.domain == "in":
        return None
    some = spread(len(before), COLOUR_FRAMES)
    old, new = (frames.take(some)[:, ::4, ::4].reshape(-1, 3).astype(np.float32) for frames in (before, after))
    return np.linalg.lstsq(np.column_stack([old, np.ones(len(old), np.float32)]), new, rcond=None)[0].T


def recolour(frame: np.ndarray, colours: np.ndarray) -> np.ndarray:
    """A frame (H, W, 3) uint8 after an affine map (3, 4) of its colours."""
    return np.rint(cv2.transform(frame.astype(np.float32), colours).clip(0, 255)).astype(np.uint8)
