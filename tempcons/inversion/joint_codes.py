"""Codes of a whole clip at once: who it is, and how the face moves.

    z_t = z + sum_k s_tk d_k

z is shared by all frames. s_tk are principal components over time of the aligned frames, so that the codes follow the
face without jitter. Only z and the directions d_k are learned, from all frames together. All are kept close to the
generator's own distribution (:mod:`~tempcons.inversion.typical_codes`), where edits work best.
"""

from collections.abc import Callable
from pathlib import Path

import torch
import torch.nn.functional as F
from pytorch_lightning.utilities.types import OptimizerLRScheduler
from torch import Tensor, nn

from tempcons.context import Context
from tempcons.faces.region import rectangle
from tempcons.frames import Frames
from tempcons.inversion.face_distance import INNER, expression_distance, face_distance
from tempcons.inversion.frame_data import ENOUGH, frame_loader, most_different
from tempcons.inversion.glasses import settle_glasses
from tempcons.inversion.motion import motion_scores
from tempcons.inversion.preconditioner import Preconditioner
from tempcons.inversion.settings import JointConfig, steps_for
from tempcons.inversion.typical_codes import SAMPLES, TypicalCodes, atypicality
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.perceptual import FeatureDistance
from tempcons.training.fit import fit
from tempcons.training.module import PartialCheckpointModule, scheduled

FARTHEST, START = 3.0, 0.5  # an encoder's coordinates are cut at so many standard deviations; the share that is taken
RIDGE = 1.0  # of the fit of the directions to an encoder's codes, which jitter
BATCH = 3  # frames: the first is drawn whole, of the others eyes and mouth, in a third of the time
INNER_SHARE = 0.15  # what these count for the shared code, as they show neither hair nor outline
MOST_KINDS = 4.0  # of motion, counted by the stable rank of the scores
MEMORY, WARM_UP = 128, 15  # gradients; steps until the preconditioner has seen enough of them


def project_clip(
    encode: Callable[[Frames], Tensor], frames: Frames, config: JointConfig, context: Context, folder: Path
) -> Tensor:
    """Codes (T, L, D) that draw the person in aligned frames; they start at an encoder's.

    Raises:
        KeyboardInterrupt: stopped by the user; the next run resumes from the last checkpoint.
    """
    family, scores = context.family, motion_scores(frames, config.components)
    some = most_different(scores, ENOUGH)
    scores = scores - scores[some].mean(0)
    scores /= scores[some].square().sum(1).mean().sqrt().clamp_min(1e-2)
    noise = torch.randn(SAMPLES, family.generator.z_dim, generator=torch.Generator().manual_seed(0))
    typical = TypicalCodes(family.generator.style(noise.to(family.device)).cpu())
    steps, networks = steps_for(len(some), config.steps), (family.generator, family.perceptual)
    start = typical(START * typical.whiten(encode(frames.only(some))).clamp(-FARTHEST, FARTHEST))
    start, constraint = settle_glasses(start, frames, family.encoder)
    module = JointCodes(*networks, typical, constraint, start, scores[some], config, steps)
    loader = frame_loader(scores[some], frames.only(some), BATCH, context.seed)
    fit(module, loader, folder, context.trainer.alone(), "codes", steps=steps, metric="distance")
    module.requires_grad_(False)
    return torch.cat([module.to_codes(module.shared + module.motion(part)) for part in scores.split(ENOUGH)])


def with_gradient_share(values: Tensor, shares: Tensor) -> Tensor:
    """Values (B, L, D) as they are, whose gradients are multiplied by shares (B,)."""
    return torch.lerp(values.detach(), values, shares[:, None, None])


class JointCodes(PartialCheckpointModule):
    """Learns the codes of a clip.

    Args:
        generator, lpips: stay as they are.
        typical: coordinates of the codes.
        constraint: projects codes (B, L, D) onto those that are allowed.
        start: (T, L, D) codes of an encoder.
        scores: (T, K) of the same frames, of mean 0 and about length 1.
    """

    trained = ("shared", "directions", "preconditioner")

    def __init__(
        self,
        generator: FaceGenerator,
        lpips: FeatureDistance,
        typical: TypicalCodes,
        constraint: nn.Module,
        start: Tensor,
        scores: Tensor,
        config: JointConfig,
        steps: int,
    ) -> None:
        super().__init__()
        self.generator, self.lpips, self.to_codes = generator, lpips, nn.Sequential(typical, constraint)
        self.config, self.steps = config, steps
        coordinates = typical.whiten(start).clamp(-FARTHEST, FARTHEST)
        mean = coordinates.mean(0)
        moving = (coordinates - mean)[:, : config.moving_rows].flatten(1)
        directions = torch.linalg.solve(scores.T @ scores + RIDGE * torch.eye(scores.shape[1]), scores.T @ moving)
        self.shared = nn.Parameter(mean)
        self.directions = nn.Parameter(directions.unflatten(1, (-1, start.shape[2])).contiguous())
        self.kinds_of_motion = min(MOST_KINDS, len(scores) / float(torch.linalg.matrix_norm(scores, 2) ** 2 + 1e-6))
        self.preconditioner = Preconditioner(typical, len(mean), MEMORY)

    def motion(self, scores: Tensor) -> Tensor:
        """(B, L, D) sum_k s_tk d_k of frames with scores (B, K)."""
        rows = torch.tensordot(scores, self.directions, dims=1).float()
        return F.pad(rows, (0, 0, 0, len(self.shared) - rows.shape[1]))

    def training_step(self, batch: tuple[Tensor, Tensor], batch_idx: int) -> Tensor:
        """Distance of the drawn faces to the clip's, and how far the codes are from typical ones."""
        scores, frames = batch
        shared = with_gradient_share(self.shared[None], scores.new_tensor([1.0] + [INNER_SHARE] * (BATCH - 1)))
        # As in normalised least mean squares: a rare frame has long scores, and its step would go too far.
        motion = with_gradient_share(self.motion(scores), 2 / (1 + scores.square().sum(1)))
        codes = self.to_codes(self.preconditioner(shared + motion))
        whole = self.generator.synthesis(codes[:1]).clamp(-1, 1)
        inner = self.generator.draw_window(codes[1:], *rectangle(INNER, self.generator.size)).clamp(-1, 1)
        distance = face_distance(whole, frames[:1], self.lpips) + expression_distance(inner, frames[1:], self.lpips)
        self.log("distance", distance.detach(), on_step=False, on_epoch=True, batch_size=len(frames))
        return distance + self.config.lambda_typical * (atypicality(shared) + motion.square().mean())

    def configure_optimizers(self) -> OptimizerLRScheduler:
        """Plain descent; a rate is how far one frame moves its coordinates, in standard deviations.

        A face that moves in several ways shows each in few frames, and needs longer steps; on a calm one they jitter.
        """
        rates = {"shared": self.config.lr, "directions": self.config.motion_lr * self.kinds_of_motion}
        count = BATCH * self.shared.numel()  # of the numbers that the gradient is a mean over
        groups = [{"params": [getattr(self, name)], "lr": lr * count} for name, lr in rates.items()]
        return scheduled(torch.optim.SGD(groups), self.steps, "cosine", rise=WARM_UP)
