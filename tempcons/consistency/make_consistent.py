"""The method as a function, for any generator and its codes."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from tempcons.base.runtime.new_files import new_folder
from tempcons.base.runtime.process_state import preserve_training_state
from tempcons.base.runtime.progress import show_progress

if TYPE_CHECKING:  # "import tempcons" must not import torch, which is slow
    from torch import Tensor, nn

    from tempcons.consistency.driver import Phases
    from tempcons.networks.image_generator import Sampler


@dataclass(frozen=True)
class Consistent:
    """The result of :func:`make_consistent`, on the device of the codes that it was given.

    Attributes:
        codes: (T, ...) after phase 1.
        generator: a frozen float32 copy of the given module, after phase 2.
        frames: (T, 3, H, W) in [-1, 1], rendered from these two.
        metrics: those of the result, such as "e_warp" and "lpips", and each stage's, such as "direct/e_warp".
            With a source, "source/e_warp" is its own error; one below that may have cost detail or motion.
    """

    codes: Tensor
    generator: nn.Module
    frames: Tensor
    metrics: dict[str, float]


@preserve_training_state()
@show_progress()
def make_consistent(
    generator: nn.Module,
    codes: Tensor,
    *settings: str,
    source: Tensor | None = None,
    sample_codes: Sampler | None = None,
) -> Consistent:
    """Remove the flicker from the video that a generator renders from codes, with the paper's two phases.

    The progress is printed to stderr, unless the logger "tempcons" has a level above INFO.

    Args:
        generator: any differentiable module that maps codes (B, ...) to images (B, 3, H, W) in [-1, 1], or to an object
            with these as ``sample``. It is copied. Weights that are frozen aren't tuned, unless all are.
        codes: one for each frame, such as (T, L, D) or (T, C, h, w). The phases run on a GPU if the codes are on one,
            or with "trainer=default".
        settings: as on the command line: "recipe=paper", "phase=latent", "phase2.steps=200", "logger=csv".
        source: (T, 3, H, W) in [-1, 1], the frames that were edited. They tell real change from flicker, and make
            "domain=in" the default.
        sample_codes: maps a count n and a ``torch.Generator`` to typical codes (n, ...), which set the scale of phase
            1's steps and of L_r (Eq. 7). By default the generator's method of this name, or codes around the clip's.

    Raises:
        TempconsError: invalid input or settings, or training diverged.
    """
    from tempcons.consistency.method import render_images, set_up, unwrapped

    method = set_up(generator, codes, settings, source, sample_codes)
    result, metrics = method.run(new_folder(method.settings["output"]["root"], "consistent"))
    tuned, refined = unwrapped(result.generator), result.codes.to(codes.device)
    return Consistent(refined, tuned, render_images(tuned, refined, method.phases.networks.device), metrics)


@preserve_training_state()
@show_progress()
def prepare_phases(
    generator: nn.Module,
    codes: Tensor,
    *settings: str,
    source: Tensor | None = None,
    sample_codes: Sampler | None = None,
) -> Phases:
    """Return the modules and the data of :func:`make_consistent`, whose arguments it takes, for your own Trainer.

    Raises:
        TempconsError: invalid input or settings.
    """
    from tempcons.consistency.method import set_up

    return set_up(generator, codes, settings, source, sample_codes).phases
