"""Render a frame of an open file with the edits that a request names."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

import numpy as np

from tempcons.studio.app import generator_process
from tempcons.studio.app.chosen_face import ChosenFace
from tempcons.studio.app.library import Choice
from tempcons.studio.app.preview import Weighted, allows_commercial_use, encode_jpeg, render_tile
from tempcons.studio.app.session import Session
from tempcons.video.buffer import RgbBuffer
from tempcons.video.span import Span

Edits = Sequence[tuple[ChosenFace, list[Choice]]]
Notes = dict[str, dict[str, list[str]]]
"""Warnings by the place of a face, and by the name of a tile."""


@dataclass(frozen=True)
class PreviewImage:
    """A rendered frame, and the names of the edits that it lacks."""

    jpeg: bytes
    pending: list[str]  # edits that are being baked; the page should ask again
    missing: list[str]  # replacements, for which this frame hasn't been inverted
    notes: Notes


async def render_frame(session: Session, frame_id: int, edits: Edits, span: Span) -> PreviewImage:
    """Render a frame with the edits that are ready, without waiting for the others."""
    span = span.within(session.clip.timestamps_s[session.part])
    for person, choices in edits:
        session.refine(person, choices)
    resolved = [(person, person.resolve(choices)) for person, choices in edits]
    replacements = [(person, versions.replacements) for person, versions in resolved]
    image, missing = await _draw_replacements(session, frame_id, replacements, span)
    amount = float(span.weights(session.clip.timestamps_s[[frame_id]])[0])

    # Everybody is tracked even without filters: that decodes the frames ahead, and an edit then shows without delay.
    filters = {person: list[Weighted]() for person in session.people.values()} | {p: r.filters for p, r in resolved}
    heads = {person: await person.heads.at(frame_id, allows_commercial_use(filters[person])) for person in filters}
    notes = {person.place: dict(person.notes) for person, _ in edits}

    def paint() -> bytes:
        frame = RgbBuffer(session.frames.take(frame_id) if image is None else session.frames.downscale(image))
        shown = [(person, tracked) for person, tracked in heads.items() if tracked and filters[person]]
        for person, tracked in sorted(shown, key=lambda pair: pair[1].packed.pose(0).scale):  # the nearest is on top
            track = (person.place, tracked.start)
            start = partial(tracked.first_seen, session.frames)
            head = tracked.head(frame_id)
            notes[person.place] |= session.renderer.render(filters[person], head, frame, track, start, amount)
        return encode_jpeg(frame.pixels)

    pending = [choice.name for _, versions in resolved for choice in versions.pending]
    return PreviewImage(await session.workspace.paint(paint), pending, missing, notes)


async def render_portrait(session: Session, frame_id: int, person: ChosenFace, choices: list[Choice]) -> PreviewImage:
    """Render the small picture of a tile, and wait until its edit is baked."""
    resolved = await person.resolve_all(choices, refine=False)
    image, missing = await _draw_replacements(session, frame_id, [(person, resolved.replacements)], Span())
    tracked = await person.heads.at(frame_id, reads_ahead=False)

    def paint() -> bytes:
        frame = RgbBuffer(session.frames.take(frame_id) if image is None else session.frames.downscale(image))
        if tracked is None:
            return encode_jpeg(frame.pixels)
        return render_tile(resolved.filters, tracked.head(frame_id), frame)

    return PreviewImage(await session.workspace.paint(paint), pending=[], missing=missing, notes={})


async def _draw_replacements(
    session: Session, frame_id: int, edits: Edits, span: Span
) -> tuple[np.ndarray | None, list[str]]:
    """Return the frame at full size with the generator's pixels (None without any), and the missing edits."""
    editors = [(person.editor_for(frame_id, choices), choices) for person, choices in edits if choices]
    missing = [choice.name for editor, choices in editors if editor is None for choice in choices]
    people = [(editor.arguments, list(map(str, choices))) for editor, choices in editors if editor is not None]
    return await session.workspace.generate(generator_process.draw, frame_id, people, span) if people else None, missing
