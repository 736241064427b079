"""Joint optimisation of all codes of a clip, as a shared identity plus low-rank motion.

    z_t = z + sum_k s_tk d_k

z is shared by all frames. s_tk are principal components over time of the aligned frames, so that the codes follow the
face without jitter. Only z and the directions d_k are learned, from all frames together. All are kept close to the
generator's own distribution (:mod:`~tempcons.networks.training.typical_codes`), where edits work best.

A coarse pass on the low-resolution proxy does most of the work; a shorter fine pass on the full generator follows.
"""

import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Literal

import torch
import torch.nn.functional as F
from pytorch_lightning.utilities.types import OptimizerLRScheduler
from torch import Tensor, nn

from tempcons.base.frames import Frames
from tempcons.base.runtime.threads import sum_in_threads
from tempcons.base.warp import downscale
from tempcons.editing.inversion.face_distance import INNER, expression_distance, face_distance
from tempcons.editing.inversion.frame_data import (
    MAX_FIT_FRAMES,
    farthest_point_sample,
    frame_loader,
    oversample_rare_frames,
)
from tempcons.editing.inversion.glasses import glasses_prior
from tempcons.editing.inversion.motion import motion_rank, motion_scores
from tempcons.editing.inversion.settings import JointConfig
from tempcons.faces.region import rectangle
from tempcons.networks.context import Context
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.thumbnail import Thumbnails
from tempcons.networks.training.fit import LAST_CHECKPOINT, fit
from tempcons.networks.training.module import PartialCheckpointModule, scheduled
from tempcons.networks.training.preconditioner import Preconditioner
from tempcons.networks.training.settings import steps_for
from tempcons.networks.training.typical_codes import WhitenedLatentSpace, atypicality, typical_codes
from tempcons.networks.weights.assets import load_state, save_state

MAX_DEVIATION = 3.0  # the encoder's whitened codes are clamped to this many standard deviations
INITIAL_MEAN_WEIGHT = 0.7  # the mean of the encoder's whitened codes is shrunk by this factor
RIDGE = 1.0  # regularises the fit of the directions to the encoder's codes, which jitter
# Frames per batch. The first is rendered in full; of the others only eyes and mouth, which takes a third of the time.
BATCH, COARSE_BATCH = 3, 4
INNER_WEIGHT = 0.15  # the weight of partly rendered frames for the shared code; they show neither hair nor outline
CALM_MOTION_RANK = 3.2  # a face with a higher motion rank, such as a speaking one, gets a longer fine pass
# The preconditioner keeps the last GRADIENT_HISTORY gradients. The learning rate rises over the first WARM_UP steps,
# while the preconditioner has only a few.
GRADIENT_HISTORY, WARM_UP = 128, 15
FINE_LR_FACTOR, FINE_WARM_UP = 0.6, 3  # learning rate factor and warm-up steps after a coarse pass
# The file STATE holds the coarse pass's final state, and DRAFT its checkpoint after one epoch.
STATE, DRAFT = "state.safetensors", "draft.ckpt"

Pass = Literal["draft_codes", "rough_codes", "codes"]


def project_clip(
    start: Callable[[Frames], Tensor] | Path,
    frames: Frames,
    config: JointConfig,
    context: Context,
    folder: Path,
    stage: Pass = "codes",
) -> Tensor:
    """Optimise codes (T, L, D) that reproduce the aligned frames.

    Args:
        start: a function that encodes frames, or the folder of a finished coarse pass.
        stage: "rough_codes" is the coarse pass, which needs the family's low-resolution proxy; "draft_codes" is its
            first epoch; "codes" is the fine pass.

    Raises:
        KeyboardInterrupt: stopped by the user; the next run resumes from the last checkpoint.
    """
    family = context.family
    scores = motion_scores(frames, config.components)
    selected = farthest_point_sample(scores, MAX_FIT_FRAMES)
    is_coarse = stage != "codes"
    scores = scores - scores[selected].mean(0)
    scores /= scores[selected].square().sum(1).mean().sqrt().clamp_min(1e-2)
    fine_ratio = max(1.0, motion_rank(scores[selected]) / CALM_MOTION_RANK)
    if is_coarse:
        step_ratio = config.rough_ratio
    elif isinstance(start, Path):
        step_ratio = fine_ratio
    else:  # without a coarse pass, the fine pass takes over its steps
        step_ratio = fine_ratio + config.rough_ratio
    generator = family.stylegan("inversion=joint")
    steps = steps_for(len(selected), step_ratio * config.steps)
    typical = typical_codes(generator)
    glasses, constraint = glasses_prior(frames, family.encoder)
    renderer = (is_coarse and family.thumbnails(generator)) or generator
    module = JointCodes(renderer, family.perceptual, typical, constraint, scores[selected], config, steps)
    if isinstance(start, Path):
        module.continue_from(start / STATE)
    else:
        encoded = typical.whiten(start(frames.select(selected))).clamp(-MAX_DEVIATION, MAX_DEVIATION)
        initial_codes = typical(encoded - (1 - INITIAL_MEAN_WEIGHT) * encoded.mean(0)) + glasses
        module.initialise(typical.whiten(initial_codes), scores[selected])
    oversampled = oversample_rare_frames(scores, selected)
    loader = frame_loader(scores[oversampled], frames.select(oversampled), module.batch, context.seed)
    stop_step = min(steps, len(loader)) if stage == "draft_codes" else steps
    fit(module, loader, folder, context.trainer.alone(), stage.replace("_", " "), steps=stop_step, metric="distance")
    if stage == "draft_codes":
        shutil.copy(folder / LAST_CHECKPOINT, folder / DRAFT)
    elif is_coarse:
        save_state(folder / STATE, module.trained_state(), {})
    module.requires_grad_(False)
    return torch.cat([module.to_codes(module.shared + module.motion(chunk)) for chunk in scores.split(MAX_FIT_FRAMES)])


def resume_draft(draft: Path, folder: Path) -> None:
    """Copy a draft's checkpoint into the coarse pass's folder; the result is the same as without the draft."""
    if not (folder / LAST_CHECKPOINT).exists():
        (folder / LAST_CHECKPOINT).parent.mkdir(exist_ok=True)
        shutil.copy(draft / DRAFT, folder)
        (folder / DRAFT).replace(folder / LAST_CHECKPOINT)  # renaming is atomic, unlike copying


def scale_gradient(values: Tensor, factors: Tensor) -> Tensor:
    """Return values (B, L, D) unchanged, but multiply their gradients by factors (B,)."""
    return torch.lerp(values.detach(), values, factors[:, None, None])


class JointCodes(PartialCheckpointModule):
    """Optimises the shared code and the motion directions of a clip.

    Args:
        generator, lpips: frozen networks.
        typical: maps whitened coordinates to codes.
        constraint: projects codes (B, L, D) onto the allowed ones.
        scores: (T, K) motion scores of the frames, with mean 0 and a norm of about 1.
    """

    trained = ("shared", "directions", "preconditioner")

    def __init__(
        self,
        generator: FaceGenerator | Thumbnails,
        lpips: FeatureDistance,
        typical: WhitenedLatentSpace,
        constraint: nn.Module,
        scores: Tensor,
        config: JointConfig,
        steps: int,
    ) -> None:
        super().__init__()
        self.generator = generator
        self.lpips = lpips
        self.to_codes = nn.Sequential(typical, constraint)
        self.config = config
        self.steps = steps
        self.shared = nn.Parameter(torch.zeros(generator.n_latent, len(typical.mean)))
        self.directions = nn.Parameter(torch.zeros(scores.shape[1], *self.shared[: config.moving_rows].shape))
        self.batch = COARSE_BATCH if isinstance(generator, Thumbnails) else BATCH
        self.lr_factor = 1.0
        self.rise = WARM_UP
        self.motion_rank = motion_rank(scores)
        self.preconditioner = Preconditioner(typical, generator.n_latent, GRADIENT_HISTORY)

    @torch.no_grad()
    def initialise(self, coordinates: Tensor, scores: Tensor) -> None:
        """Fit the parameters to an encoder's whitened codes (T, L, D) of frames with motion scores (T, K)."""
        coordinates = coordinates.clamp(-MAX_DEVIATION, MAX_DEVIATION)
        moving = (coordinates - self.shared.copy_(coordinates.mean(0)))[:, : self.config.moving_rows].flatten(1)
        directions = torch.linalg.solve(scores.T @ scores + RIDGE * torch.eye(scores.shape[1]), scores.T @ moving)
        self.directions.copy_(directions.view_as(self.directions))

    def continue_from(self, path: Path) -> None:
        """Load the parameters and gradient history of a coarse pass, and lower the learning rate."""
        self.load_state_dict(load_state(path)[0], strict=False)
        self.lr_factor = FINE_LR_FACTOR
        self.rise = FINE_WARM_UP

    def motion(self, scores: Tensor) -> Tensor:
        """Return the offsets sum_k s_tk d_k (B, L, D) for motion scores (B, K)."""
        rows = torch.tensordot(scores, self.directions, dims=1).float()
        return F.pad(rows, (0, 0, 0, len(self.shared) - rows.shape[1]))

    def training_step(self, batch: tuple[Tensor, Tensor], batch_idx: int) -> Tensor:
        """Return the reconstruction loss plus a penalty for atypical codes."""
        scores = batch[0]
        frames = downscale(batch[1], self.generator.size)
        shared = scale_gradient(self.shared[None], scores.new_tensor([1.0] + [INNER_WEIGHT] * (len(scores) - 1)))
        # As in normalised least mean squares: a rare frame has large scores, and its step would overshoot.
        motion = scale_gradient(self.motion(scores), 2 / (1 + scores.square().sum(1)))
        codes = self.to_codes(self.preconditioner(shared + motion))

        def full_face_loss(w: Tensor) -> Tensor:
            return face_distance(self.generator.synthesis(w).clamp(-1, 1), frames[:1], self.lpips)

        def inner_face_loss(w: Tensor) -> Tensor:
            rendered = self.generator.render_window(w, *rectangle(INNER, self.generator.size))
            return expression_distance(rendered.clamp(-1, 1), frames[1:], self.lpips)

        if isinstance(self.generator, Thumbnails):
            distance = sum_in_threads((full_face_loss, codes[:1]), (inner_face_loss, codes[1:]))
        else:  # at full size one term takes twice as long as the other, and keeps all threads busy by itself
            distance = full_face_loss(codes[:1]) + inner_face_loss(codes[1:])
        self.log("distance", distance.detach(), on_step=False, on_epoch=True, batch_size=len(frames))
        return distance + self.config.lambda_typical * (atypicality(shared) + motion.square().mean())

    def configure_optimizers(self) -> OptimizerLRScheduler:
        """Use plain SGD; a learning rate is how far one frame moves its coordinates, in standard deviations.

        The rate of the directions grows with the motion rank: when a face moves in many ways, each occurs in few frames
        and needs larger steps, which would cause jitter on a calm face.
        """
        rates = {"shared": self.config.lr, "directions": self.config.motion_lr * self.motion_rank}
        count = self.batch * self.shared.numel()  # number of elements that the gradient is averaged over
        groups = [{"params": [getattr(self, name)], "lr": self.lr_factor * lr * count} for name, lr in rates.items()]
        return scheduled(torch.optim.SGD(groups), self.steps, "cosine", rise=self.rise)
