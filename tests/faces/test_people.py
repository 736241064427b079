from __future__ import annotations

from collections.abc import Sequence

import numpy as np
import pytest
import torch
from videos import demo_clip

from tempcons.api import compose
from tempcons.errors import InputError
from tempcons.faces.landmarks import MtcnnDetector
from tempcons.faces.people import (
    OTHER_PERSON_DISTANCE,
    SAME_PERSON_DISTANCE,
    FaceEmbedder,
    check_unambiguous,
    group_by_identity,
)
from tempcons.faces.track import Detection, Track
from tempcons.family import load_family
from tempcons.frames import Frames, to_frames
from tempcons.video.read import probe, read_pyav


def tracklet(frames: range, angle: float) -> Track:
    """Return a tracklet whose embedding is the unit vector at ``angle``."""
    return {index: Detection(np.array([10.0, 10, 50, 50]), 1.0, np.full((5, 2), angle)) for index in frames}


def embed(tracklets: Sequence[Track]) -> np.ndarray:
    angles = [next(iter(track.values())).points[0, 0] for track in tracklets]
    return np.stack([np.cos(angles), np.sin(angles)], axis=1)


def test_similar_tracklets_are_one_person_unless_both_are_in_a_frame() -> None:
    tracklets = [
        tracklet(range(10), 0.0),
        tracklet(range(10), 0.1),
        tracklet(range(20, 30), 0.02),
        tracklet(range(40, 50), 1.5),
    ]
    people = group_by_identity(tracklets, embed)
    assert sorted(sorted({index // 10 for index in person}) for person in people) == [[0], [0, 2], [4]]


def test_an_ambiguous_identity_is_an_error_that_names_the_frames() -> None:
    chosen, other = (
        tracklet(range(10), 0.0),
        tracklet(range(20, 30), float(np.arccos(1 - (SAME_PERSON_DISTANCE + OTHER_PERSON_DISTANCE) / 2))),
    )
    assert len(group_by_identity([chosen, other], embed)) == 2
    with pytest.raises(InputError, match=r"face in frames 60-69 at \[10,10,50,50\] may be .*clip\.start=60 clip\.num"):
        check_unambiguous(chosen, [other], embed, np.arange(40, 100))
    check_unambiguous(chosen, [tracklet(range(20, 30), 1.5)], embed, np.arange(40, 100))


def test_a_man_looks_like_himself_and_unlike_another() -> None:
    family = load_family(compose("clip=demo").family, torch.device("cpu"))
    neutral, smiling = read_pyav(probe(demo_clip()), [0, 36])
    rendered = family.generator.synthesis(family.sample_codes(1, torch.Generator().manual_seed(1)))
    another = np.full_like(neutral, 128)
    another[50:306, 200:456] = to_frames(rendered)[0]
    clip, detect = Frames(np.stack([neutral, smiling, another])), MtcnnDetector(torch.device("cpu"))
    faces = [detect(frame) for frame in clip.stream()]
    first, second, third = FaceEmbedder(clip, faces, family)([{index: face} for index, [face] in enumerate(faces)])
    assert 1 - first @ second < SAME_PERSON_DISTANCE < OTHER_PERSON_DISTANCE < 1 - first @ third
