"""From aligned frames to codes: encoders, optimisation, codes of a whole clip, learned noise, and pivotal tuning."""

from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import pytest
import torch
from pivotal_settings import JOINT, PIVOTAL
from small_family import small_clip, small_context
from tiny import SIZE, same_state, state_copy, tiny_codes, tiny_generator
from tiny_family import tiny_family

from tempcons.base.frames import Frames, to_frames
from tempcons.editing.inversion import frame_data
from tempcons.editing.inversion.frame_data import farthest_point_sample, oversample_rare_frames
from tempcons.editing.inversion.invert import encode
from tempcons.editing.inversion.joint_codes import JointCodes
from tempcons.editing.inversion.latents import Latents
from tempcons.editing.inversion.methods import PTI, Encoder, Joint, Projection
from tempcons.editing.inversion.motion import MAX_MOTION_RANK, motion_rank, motion_scores
from tempcons.editing.inversion.projection import projector_lr_factor
from tempcons.editing.inversion.settings import PivotalConfig, ProjectionConfig
from tempcons.errors import ConfigError
from tempcons.faces.aligned import Aligned
from tempcons.networks.family import Family
from tempcons.networks.training.callbacks import SaveEpoch
from tempcons.networks.training.preconditioner import DAMPING, Preconditioner
from tempcons.networks.training.settings import steps_for
from tempcons.networks.training.typical_codes import WhitenedLatentSpace


@pytest.fixture(scope="module")
def family() -> Family:
    return tiny_family()


@pytest.fixture(scope="module")
def aligned(family) -> Aligned:
    """Frames that another generator of the same shape renders."""
    other = tiny_generator(seed=8)
    with torch.no_grad():
        frames = Frames(to_frames(other.synthesis(tiny_codes(other))))
    return replace(small_clip(family)[1], frames=frames)


def inverted(
    root: Path,
    family: Family,
    aligned: Aligned,
    name: str,
    config: PivotalConfig | None = None,
    **settings: Any,
) -> Latents:
    methods = {"encoder": Encoder, "optimization": Projection, "joint": Joint, "pti": partial(PTI, pivotal=config)}
    return methods[name](**settings).invert(aligned, small_context(root, family))


def error(latents: Latents, aligned: Aligned) -> float:
    """Mean squared error of the reconstruction."""
    with torch.no_grad():
        rendered = latents.generator.synthesis(latents.codes).clamp(-1, 1)
    return (rendered - aligned.frames.images()).square().mean().item()


def test_an_encoder_gives_codes_and_leaves_the_generator(tmp_path, family, aligned):
    latents = inverted(tmp_path, family, aligned, "encoder")
    torch.testing.assert_close(latents.codes, family.encoder(aligned.frames.images()))
    assert same_state(latents.generator, state_copy(family.generator))
    with pytest.raises(ConfigError, match="without an encoder"):
        encode(aligned.frames, replace(family, encoder=None))


def test_optimised_codes_come_nearer_to_the_frames(tmp_path, family, aligned):
    errors = [
        error(
            inverted(tmp_path, family, aligned, "optimization", projection=ProjectionConfig(steps, 3, 0.1, SIZE)),
            aligned,
        )
        for steps in (1, 20)
    ]
    assert errors[1] < 0.8 * errors[0]


def stop_after(patch, last):
    """A user stops the fit once an epoch is saved for which ``last(trainer, module)`` is true."""
    save = SaveEpoch.on_train_epoch_end

    def save_and_stop(self: SaveEpoch, trainer: Any, module: Any) -> None:
        save(self, trainer, module)
        if last(trainer, module):
            raise KeyboardInterrupt

    patch.setattr(SaveEpoch, "on_train_epoch_end", save_and_stop)


@pytest.mark.slow
def test_pivotal_tuning_resumes_and_reconstructs_the_clip(tmp_path, monkeypatch, family, aligned):
    """A run that is stopped after an epoch of ten steps ends like an uninterrupted one."""
    monkeypatch.setattr(frame_data, "EPOCH_STEPS", 10)
    before = state_copy(family.generator)
    epochs = []

    def second(trainer: Any, module: Any) -> bool:
        epochs.append(trainer.current_epoch)
        return len(epochs) == 2

    with monkeypatch.context() as patch:
        stop_after(patch, second)
        with pytest.raises(KeyboardInterrupt):
            inverted(tmp_path / "stopped", family, aligned, "pti", PIVOTAL)
        resumed = inverted(tmp_path / "stopped", family, aligned, "pti", PIVOTAL)
    assert epochs == list(range(len(epochs)))
    assert len(epochs) > 3
    unbroken = inverted(tmp_path / "unbroken", family, aligned, "pti", PIVOTAL)
    assert same_state(resumed.generator, state_copy(unbroken.generator))
    assert same_state(family.generator, before)
    plain = inverted(tmp_path, family, aligned, "encoder")
    assert torch.equal(resumed.codes, plain.codes)
    assert error(resumed, aligned) < 0.6 * error(plain, aligned)


def test_joint_codes_reconstruct_the_clip_better_than_the_encoder(tmp_path, family, aligned):
    """All frames share one code and move along the clip's own components; the generator stays."""
    plain = inverted(tmp_path, family, aligned, "encoder")
    latents = inverted(tmp_path, family, aligned, "joint", codes=JOINT)
    assert error(latents, aligned) < 0.7 * error(plain, aligned)
    assert same_state(latents.generator, state_copy(family.generator))
    moving = (latents.codes - latents.codes.mean(0)).abs().amax((0, 2))
    assert (moving[: JOINT.moving_rows] > 1e-3).all()
    assert (moving[JOINT.moving_rows :] < 1e-5).all()


def test_a_long_clip_is_fitted_to_its_most_diverse_frames(tmp_path, monkeypatch, family, aligned):
    seen, step = [], JointCodes.training_step

    def watched(self: JointCodes, batch: Any, batch_idx: int) -> torch.Tensor:
        seen.append(batch[0])
        return step(self, batch, batch_idx)

    monkeypatch.setattr("tempcons.editing.inversion.joint_codes.MAX_FIT_FRAMES", 3)
    monkeypatch.setattr(JointCodes, "training_step", watched)
    latents = inverted(tmp_path, family, aligned, "joint", codes=JOINT)
    assert len(torch.cat(seen).unique(dim=0)) == 3 < len(latents.codes) == len(aligned.frames)
    assert len(seen) == steps_for(3, JOINT.steps)


def test_typical_codes_are_a_unit_ball(family):
    codes = family.generator.sample_codes(4000, torch.Generator().manual_seed(1))[:, 0]
    typical = WhitenedLatentSpace(codes)
    coordinates = typical.whiten(codes)
    assert coordinates.mean().abs() < 0.01
    assert 0.5 < coordinates.std() < 1.05
    torch.testing.assert_close(typical(coordinates), codes, atol=1e-3, rtol=1e-3)


def test_longer_clips_get_more_steps():
    assert [steps_for(frames, 300, 0.5) for frames in (8, 32, 128)] == [150, 300, 600]


def test_farthest_point_sampling_takes_the_middle_and_both_extremes():
    values = torch.tensor([[0.0], [0.1], [5.0], [0.2], [-5.0], [4.9]])
    assert farthest_point_sample(values, 3) in ([0, 2, 4], [1, 2, 4], [2, 3, 4])
    assert farthest_point_sample(values, 9) == list(range(6))


def test_the_projectors_rate_warms_up_and_decays_to_zero():
    assert [projector_lr_factor(progress) for progress in (0, 0.05, 0.5, 1)] == pytest.approx([0.05, 1, 1, 0], abs=1e-6)


@pytest.mark.slow
def test_resumed_codes_equal_uninterrupted_ones(tmp_path, monkeypatch, family, aligned):
    monkeypatch.setattr(frame_data, "EPOCH_STEPS", 10)
    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        stop_after(patch, lambda trainer, module: True)
        inverted(tmp_path / "stopped", family, aligned, "joint", codes=JOINT)
    resumed = inverted(tmp_path / "stopped", family, aligned, "joint", codes=JOINT)
    unbroken = inverted(tmp_path / "b", family, aligned, "joint", codes=JOINT)
    assert torch.equal(resumed.codes, unbroken.codes)


def test_gradients_are_divided_by_the_second_moment_of_the_latest():
    preconditioner = Preconditioner(WhitenedLatentSpace(torch.randn(99, 6)), 2, memory=4)
    gradients = torch.randn(7, 2, 6)
    for gradient in gradients:
        coordinates = torch.zeros(1, 2, 6, requires_grad=True)
        (preconditioner(coordinates) * gradient).sum().backward()
    latest = torch.nn.functional.normalize((gradients[-4:] * preconditioner.scale).flatten(1)).double()
    solved = torch.linalg.solve(latest.T @ latest + 4 * DAMPING * torch.eye(12), latest[-1]).view(2, 6)
    expected = solved.float() * preconditioner.scale
    torch.testing.assert_close(coordinates.grad[0], expected / expected.norm() / 12**0.5, atol=1e-4, rtol=0)


def test_a_faint_blink_has_a_component_next_to_a_noisy_background():
    frames = torch.randint(256, (30, 64, 64, 3), dtype=torch.uint8).numpy()
    frames[:, 20:60, 10:54] = 150
    frames[17, 29:32, 22:28] = 140
    _, eyes, mouth = motion_scores(Frames(frames), 3).abs().T
    assert eyes.argmax() == 17
    assert eyes.max() > 0.9
    assert mouth.max() < 0.01


def test_a_blink_is_sampled_more_often_than_the_frames_around_it():
    scores = torch.zeros(10, 2)
    scores[4, 0] = 3
    assert oversample_rare_frames(scores, [0, 2, 4, 6, 8, 9]) == [0, 2, 4, 4, 4, 4, 6, 8, 9]


def test_motion_rank_counts_components_of_similar_strength():
    scores = torch.eye(20)
    assert motion_rank(scores[:, :3]) == pytest.approx(3, abs=1e-3)
    assert motion_rank(scores[:, :3] * torch.tensor([1, 0.1, 0.1])) == pytest.approx(1.02, abs=1e-3)
    assert motion_rank(scores) == MAX_MOTION_RANK
    assert motion_rank(0 * scores) == 0
