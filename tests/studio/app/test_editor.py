"""Editing single frames of an inverted clip."""

from dataclasses import replace

import numpy as np
from composed import parsed
from small_family import one_edit, small_context
from template_face import geometry_of
from tiny import tiny_codes
from tiny_family import direction, face_frames, quad_from_landmarks, tiny_family

from tempcons.base.frames import Frames, to_frames
from tempcons.editing.inversion.latents import Latents
from tempcons.editing.parse import parse_stack
from tempcons.faces.aligned import Aligned
from tempcons.run.person import Person
from tempcons.studio.app.editor import FrameEditor
from tempcons.video.clip_frames import Clip
from tempcons.video.span import Span

TOTAL = 3


def test_a_frame_is_edited_only_with_a_face_and_within_the_span(tmp_path):
    family = tiny_family()
    frames, points = face_frames(TOTAL)
    ids = np.arange(TOTAL) + 40
    codes = tiny_codes(family.generator, TOTAL)
    quads = np.stack([quad_from_landmarks(face) for face in points])
    rendered = Frames(to_frames(family.generator.synthesis(codes[1:])))
    clip = Clip(Frames(frames), ids, ids / 25, 25.0, tmp_path, "pyav", "clip")
    aligned = Aligned(rendered, ids[1:], points[1:], quads[1:], np.ones(TOTAL - 1, bool), (), "aligned")
    latents = Latents(codes[1:], ids[1:], family.generator)
    person = Person(clip, geometry_of(aligned), aligned, latents, family)
    editor = FrameEditor(person, small_context(tmp_path, family), parsed().stitch)
    edit = one_edit("direction", file=str(direction(tmp_path)))
    changed = [
        (editor.draw(frame_id, edit) != frame).any() for frame_id, frame in zip(ids.tolist(), frames, strict=True)
    ]
    assert changed == [False, True, True]  # the first shows no face
    late = replace(edit, span=Span(1.66))
    assert [(editor.draw(at, late) != frames[at - 40]).any() for at in (41, 42)] == [False, True]


def test_a_stack_is_parsed_as_on_the_command_line():
    edit = parse_stack(["smile:0.5", "younger:1"], "mobile")
    assert [(part.name, part.strength) for part in edit.parts] == [("smile", 0.5), ("younger", 1.0)]
