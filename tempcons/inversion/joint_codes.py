"""Codes of a whole clip at once: who it is, and how the face moves.

    z_t = z + sum_k s_tk d_k

z is shared by all frames. s_tk are principal components over time of the aligned frames, so that the codes follow the
face without jitter. Only z and the directions d_k are learned, from all frames together. All are kept close to the
generator's own distribution (:mod:`~tempcons.training.typical_codes`), where edits work best.

A rough pass on thumbnails goes most of the way; a shorter one with the generator itself follows.
"""

import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Literal

import torch
import torch.nn.functional as F
from pytorch_lightning.utilities.types import OptimizerLRScheduler
from torch import Tensor, nn

from tempcons.context import Context
from tempcons.faces.region import rectangle
from tempcons.frames import Frames
from tempcons.inversion.face_distance import INNER, expression_distance, face_distance
from tempcons.inversion.frame_data import ENOUGH, frame_loader, most_different, with_rare_ones_repeated
from tempcons.inversion.glasses import settle_glasses
from tempcons.inversion.motion import kinds_of_motion, motion_scores
from tempcons.inversion.settings import JointConfig, steps_for
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.thumbnail import Thumbnails
from tempcons.runtime.threads import sum_in_threads
from tempcons.training.fit import LAST, fit
from tempcons.training.module import PartialCheckpointModule, scheduled
from tempcons.training.preconditioner import Preconditioner
from tempcons.training.typical_codes import TypicalCodes, atypicality, typical_codes
from tempcons.warp import at_size
from tempcons.weights.assets import load_state, save_state

FARTHEST, START = 3.0, 0.7  # an encoder's coordinates are cut at so many standard deviations; share of their mean
RIDGE = 1.0  # of the fit of the directions to an encoder's codes, which jitter
BATCH, ROUGH_BATCH = 3, 4  # frames: the first is drawn whole, of the others eyes and mouth, in a third of the time
INNER_SHARE = 0.15  # what these count for the shared code, as they show neither hair nor outline
CALM = 3.2  # kinds of motion; a face with more, as one that speaks, gets more steps of the generator itself
MEMORY, WARM_UP = 128, 15  # gradients; steps until the preconditioner has seen enough of them
LATER_RATE, LATER_WARM_UP = 0.6, 3  # after a rough pass: share of its rates; steps
STATE, DRAFT = "state.safetensors", "draft.ckpt"  # of a rough pass; its checkpoint after one epoch

Pass = Literal["draft_codes", "rough_codes", "codes"]


def project_clip(
    start: Callable[[Frames], Tensor] | Path,
    frames: Frames,
    config: JointConfig,
    context: Context,
    folder: Path,
    step: Pass = "codes",
) -> Tensor:
    """Codes (T, L, D) that draw the person in aligned frames.

    Args:
        start: an encoder, or the folder of a rough pass.
        step: "rough_codes" are learned on thumbnails, which the family must have; "draft_codes" are their first epoch.

    Raises:
        KeyboardInterrupt: stopped by the user; the next run resumes from the last checkpoint.
    """
    family, scores = context.family, motion_scores(frames, config.components)
    some, is_rough = most_different(scores, ENOUGH), step != "codes"
    scores = scores - scores[some].mean(0)
    scores /= scores[some].square().sum(1).mean().sqrt().clamp_min(1e-2)
    fine = max(1.0, kinds_of_motion(scores[some]) / CALM)
    # Where there is no rough pass, the generator itself takes its steps too.
    share = config.rough_ratio if is_rough else fine if isinstance(start, Path) else fine + config.rough_ratio
    steps, typical = steps_for(len(some), share * config.steps), typical_codes(family.generator)
    glasses, constraint = settle_glasses(frames, family.encoder)
    drawing = (is_rough and family.thumbnails(family.generator)) or family.generator
    module = JointCodes(drawing, family.perceptual, typical, constraint, scores[some], config, steps)
    if isinstance(start, Path):
        module.go_on_from(start / STATE)
    else:
        encoded = typical.whiten(start(frames.only(some))).clamp(-FARTHEST, FARTHEST)
        module.start_at(typical.whiten(typical(encoded - (1 - START) * encoded.mean(0)) + glasses), scores[some])
    shown = with_rare_ones_repeated(scores, some)
    loader = frame_loader(scores[shown], frames.only(shown), module.batch, context.seed)
    done = min(steps, len(loader)) if step == "draft_codes" else steps
    fit(module, loader, folder, context.trainer.alone(), step.replace("_", " "), steps=done, metric="distance")
    if step == "draft_codes":
        shutil.copy(folder / LAST, folder / DRAFT)
    elif is_rough:
        save_state(folder / STATE, module.trained_state(), {})
    module.requires_grad_(False)
    return torch.cat([module.to_codes(module.shared + module.motion(part)) for part in scores.split(ENOUGH)])


def resume_draft(draft: Path, folder: Path) -> None:
    """Let the rough pass in a folder resume where a draft stopped; it ends as it would without one."""
    if not (folder / LAST).exists():
        (folder / LAST).parent.mkdir(exist_ok=True)
        shutil.copy(draft / DRAFT, folder)
        (folder / DRAFT).replace(folder / LAST)  # whole, or not at all


def with_gradient_share(values: Tensor, shares: Tensor) -> Tensor:
    """Values (B, L, D) as they are, whose gradients are multiplied by shares (B,)."""
    return torch.lerp(values.detach(), values, shares[:, None, None])


class JointCodes(PartialCheckpointModule):
    """Learns the codes of a clip.

    Args:
        generator, lpips: stay as they are.
        typical: coordinates of the codes.
        constraint: projects codes (B, L, D) onto those that are allowed.
        scores: (T, K) of the frames, of mean 0 and about length 1.
    """

    trained = ("shared", "directions", "preconditioner")

    def __init__(
        self,
        generator: FaceGenerator | Thumbnails,
        lpips: FeatureDistance,
        typical: TypicalCodes,
        constraint: nn.Module,
        scores: Tensor,
        config: JointConfig,
        steps: int,
    ) -> None:
        super().__init__()
        self.generator, self.lpips, self.to_codes = generator, lpips, nn.Sequential(typical, constraint)
        self.config, self.steps = config, steps
        self.shared = nn.Parameter(torch.zeros(generator.n_latent, len(typical.mean)))
        self.directions = nn.Parameter(torch.zeros(scores.shape[1], *self.shared[: config.moving_rows].shape))
        self.batch = ROUGH_BATCH if isinstance(generator, Thumbnails) else BATCH
        self.rate, self.rise = 1.0, WARM_UP
        self.kinds_of_motion = kinds_of_motion(scores)
        self.preconditioner = Preconditioner(typical, generator.n_latent, MEMORY)

    @torch.no_grad()
    def start_at(self, coordinates: Tensor, scores: Tensor) -> None:
        """Begin near an encoder's coordinates (T, L, D) of frames with scores (T, K)."""
        coordinates = coordinates.clamp(-FARTHEST, FARTHEST)
        moving = (coordinates - self.shared.copy_(coordinates.mean(0)))[:, : self.config.moving_rows].flatten(1)
        directions = torch.linalg.solve(scores.T @ scores + RIDGE * torch.eye(scores.shape[1]), scores.T @ moving)
        self.directions.copy_(directions.view_as(self.directions))

    def go_on_from(self, path: Path) -> None:
        """Begin where a rough pass ended, with its gradients in mind and shorter steps."""
        self.load_state_dict(load_state(path)[0], strict=False)
        self.rate, self.rise = LATER_RATE, LATER_WARM_UP

    def motion(self, scores: Tensor) -> Tensor:
        """(B, L, D) sum_k s_tk d_k of frames with scores (B, K)."""
        rows = torch.tensordot(scores, self.directions, dims=1).float()
        return F.pad(rows, (0, 0, 0, len(self.shared) - rows.shape[1]))

    def training_step(self, batch: tuple[Tensor, Tensor], batch_idx: int) -> Tensor:
        """Distance of the drawn faces to the clip's, and how far the codes are from typical ones."""
        scores, frames = batch[0], at_size(batch[1], self.generator.size)
        shared = with_gradient_share(self.shared[None], scores.new_tensor([1.0] + [INNER_SHARE] * (len(scores) - 1)))
        # As in normalised least mean squares: a rare frame has long scores, and its step would go too far.
        motion = with_gradient_share(self.motion(scores), 2 / (1 + scores.square().sum(1)))
        codes = self.to_codes(self.preconditioner(shared + motion))

        def whole(w: Tensor) -> Tensor:
            return face_distance(self.generator.synthesis(w).clamp(-1, 1), frames[:1], self.lpips)

        def inner(w: Tensor) -> Tensor:
            drawn = self.generator.draw_window(w, *rectangle(INNER, self.generator.size))
            return expression_distance(drawn.clamp(-1, 1), frames[1:], self.lpips)

        distance = sum_in_threads((whole, codes[:1]), (inner, codes[1:]))
        self.log("distance", distance.detach(), on_step=False, on_epoch=True, batch_size=len(frames))
        return distance + self.config.lambda_typical * (atypicality(shared) + motion.square().mean())

    def configure_optimizers(self) -> OptimizerLRScheduler:
        """Plain descent; a rate is how far one frame moves its coordinates, in standard deviations.

        A face that moves in several ways shows each in few frames, and needs longer steps; on a calm one they jitter.
        """
        rates = {"shared": self.config.lr, "directions": self.config.motion_lr * self.kinds_of_motion}
        count = self.batch * self.shared.numel()  # of the numbers that the gradient is a mean over
        groups = [{"params": [getattr(self, name)], "lr": self.rate * lr * count} for name, lr in rates.items()]
        return scheduled(torch.optim.SGD(groups), self.steps, "cosine", rise=self.rise)
