"""The coarse pass on the low-resolution proxy, whose beginning gives the codes of a draft."""

from dataclasses import replace

import pytest
import torch
from small_family import small_clip, small_context
from tiny_family import tiny_family

from tempcons.api import compose
from tempcons.base.frames import Frames, to_frames
from tempcons.editing.inversion import frame_data
from tempcons.editing.inversion.joint_codes import JointCodes
from tempcons.networks.family import load_family

pytestmark = pytest.mark.slow

CPU = torch.device("cpu")


@pytest.fixture(scope="module")
def family():
    return load_family(compose().family, CPU, "encoder")


@pytest.fixture(scope="module")
def aligned(family):
    """Five frames of one face that turns into another."""
    first, other = family.sample_codes(2, torch.Generator().manual_seed(0))
    with torch.no_grad():
        images = family.generator.synthesis(torch.stack([first.lerp(other, index / 8) for index in range(5)]))
    return replace(small_clip(tiny_family())[1], frames=Frames(to_frames(images)))


def test_the_full_run_continues_a_draft_and_ends_as_without_one(tmp_path, monkeypatch, family, aligned):
    config = compose("inversion.codes.steps=2", "inversion.codes.rough_ratio=5").inversion
    monkeypatch.setattr(frame_data, "EPOCH_STEPS", 3)
    steps, step = [], JointCodes.training_step
    monkeypatch.setattr(JointCodes, "training_step", lambda *args: steps.append(1) or step(*args))

    def codes_and_steps(folder, draft=False):
        steps.clear()
        return config.invert(aligned, small_context(tmp_path / folder, family), draft).codes, len(steps)

    _, early = codes_and_steps("a", True)
    continued, rest = codes_and_steps("a")
    alone, total = codes_and_steps("b")
    assert 0 < early < total / 2
    assert early + rest == total
    assert torch.equal(continued, alone)
