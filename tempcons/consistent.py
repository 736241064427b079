"""The method as a function, for any generator and its codes; and saving and loading its result."""

from __future__ import annotations  # inspect.signature would look up the names that only mypy imports

import glob
import json
import shutil
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from tempcons.base.runtime.exit_codes import explain_unwritable
from tempcons.base.runtime.folder_claim import claim_folder
from tempcons.base.runtime.new_files import new_folder
from tempcons.base.runtime.process_state import preserve_training_state
from tempcons.base.runtime.progress import show_progress
from tempcons.base.runtime.run_files import REPORT, RESULT_FILE, files_of_stored_run, record_of_run
from tempcons.errors import InputError

if TYPE_CHECKING:  # "import tempcons" must not import torch, which is slow
    import torch
    from torch import Tensor, nn

    from tempcons.consistency.driver import Phases
    from tempcons.consistency.outcome import Outcome
    from tempcons.consistency.result_file import StoredResult
    from tempcons.networks.image_generator import Sampler


@dataclass(frozen=True, repr=False)
class Consistent:
    """The result of :func:`make_consistent`, on the device of the codes that it was given; or of :func:`load`.

    In a notebook, it shows its videos and its metrics.

    Attributes:
        codes: (T, ...) after phase 1.
        generator: a frozen float32 copy of the given module, after phase 2.
        frames: (T, 3, H, W) in [-1, 1], rendered from these two. :attr:`moved_frames` adds the motion step.
        metrics: those of the final video, such as "e_warp" and "lpips", and each stage's, such as "direct/e_warp".
            With a source, "source/e_warp" is its own error; one below that may have cost detail or motion.
        frame_ids: the id of each frame in its clip. A run may have edited only some reference frames.
        flows: (T, 2, G, G) the warp of the motion step, in fractions of the width and height; None without that step.

    Example:
        >>> import tempcons
        >>> result = tempcons.make_consistent(generator, codes)  # doctest: +SKIP
        >>> result.save("outputs/mine")  # doctest: +SKIP
    """

    codes: Tensor
    generator: nn.Module
    frames: Tensor
    metrics: dict[str, float]
    frame_ids: list[int] = field(default_factory=list)
    # The other stages for the report, or the folder that has their videos.
    _origin: Outcome | Path | None = field(default=None, compare=False)
    flows: Tensor | None = None

    @cached_property
    def moved_frames(self) -> Tensor:
        """The final video (T, 3, H, W) in [-1, 1]: ``frames`` after the motion step, or as they are without it."""
        import torch

        from tempcons.base.resample import warp_images

        if self.flows is None:
            return self.frames
        return torch.cat(list(map(warp_images, self.frames.split(1), self.flows.split(1), strict=True))).clamp(-1, 1)

    def save(self, folder: str | Path) -> Path:
        """Write the folder of a run: videos, report, metrics, and the file that :func:`load` reads. Returns it.

        They replace an earlier run in that folder.

        Raises:
            TempconsError: the folder can't be written, this is a loaded layer other than layer 0, or the run that it
                was loaded from has been replaced.
        """
        from tempcons.run.report.outcome import report_of, write_outcome

        if self._origin is None:
            raise InputError("save", "this result has no report of its own", "copy the folder of its run instead")
        folder = Path(folder).expanduser()
        if isinstance(self._origin, Path) and not self._is_stored_in(self._origin):
            finding = f"{self._origin} no longer holds the run that this result was loaded from"
            raise InputError("save", finding, "repeat that run; it reuses the cache")
        if self._origin == folder.resolve():
            return folder
        with explain_unwritable(), claim_folder(folder) as claim:
            if isinstance(self._origin, Path):
                names = {*record_of_run(self._origin).unchanged(), *files_of_stored_run(self._origin), RESULT_FILE}
                claim.reserve(*map(glob.escape, names))
                for name in names:
                    (claim.staging / name).parent.mkdir(parents=True, exist_ok=True)
                    shutil.copy2(self._origin / name, claim.staging / name, follow_symlinks=False)
            else:
                claim.reserve(*REPORT)
                write_outcome(claim.staging, self._origin, report_of(self._origin, "codes"))
        return folder

    def _is_stored_in(self, folder: Path) -> bool:
        from tempcons.networks.weights.run_result import ResultFile

        if not (folder / RESULT_FILE).is_file():
            return False
        stored = ResultFile.read(folder / RESULT_FILE, with_tensors=False).header["metrics"]
        return json.dumps(stored) == json.dumps({name: self.metrics.get(name) for name in stored})  # NaN isn't NaN

    def __repr__(self) -> str:
        shapes = f"codes={tuple(self.codes.shape)}, frames={tuple(self.frames.shape)}"
        return f"Consistent({shapes}, generator={type(self.generator).__name__})"

    def _repr_html_(self) -> str:
        from tempcons.base.frames import Frames, to_frames
        from tempcons.run.report.outcome import notebook_view, videos_of

        if isinstance(self._origin, Path) and self._is_stored_in(self._origin):
            video = self._origin / "side_by_side.mp4"
            if video.is_file():
                return notebook_view(video, self.metrics)
        if self._origin is None or isinstance(self._origin, Path):
            return notebook_view({"result": Frames(to_frames(self.moved_frames))}, self.metrics)
        return notebook_view(videos_of(self._origin), self.metrics)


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
            with these as ``sample``. It is copied, and must give the same image whenever it gets the same code.
            Weights that are frozen aren't tuned, unless all are.
        codes: one for each frame, such as (T, L, D) or (T, C, h, w). The phases run on a GPU if the codes are on one,
            or with "trainer=default".
        settings: as on the command line: "recipe=paper", "phase=latent", "phase2.steps=200", "logger=csv".
        source: (T, 3, H, W) in [-1, 1], the frames that were edited. They tell real change from flicker, give the
            result's ``moved_frames`` their motion, and make "domain=in" the default.
        sample_codes: maps a count n and a ``torch.Generator`` to typical codes (n, ...), which set the scale of phase
            1's steps and of L_r (Eq. 7). By default the generator's method of this name, or codes around the clip's.
            It is called with the module on the CPU first, and on the GPU if that fails.

    Raises:
        TempconsError: invalid input or settings, or training diverged.

    Example:
        >>> import tempcons, torch
        >>> generator = torch.nn.Sequential(torch.nn.ConvTranspose2d(4, 3, 8, stride=8), torch.nn.Tanh())
        >>> codes = torch.randn(1, 4, 8, 8) + 0.1 * torch.randn(4, 4, 8, 8)
        >>> result = tempcons.make_consistent(generator, codes)  # doctest: +SKIP
        >>> result.metrics["e_warp_reduction"]  # doctest: +SKIP
    """
    from tempcons.consistency.result_file import StoredResult
    from tempcons.consistency.setup.method import set_up
    from tempcons.networks.device import explain_memory
    from tempcons.networks.training.run_log import RunLog

    method = set_up(generator, codes, settings, source, sample_codes)
    loggers = method.settings.logger
    folder = new_folder(method.settings.composed["output"]["root"], "consistent")
    if loggers:  # otherwise only a callback may need it
        folder.mkdir(parents=True, exist_ok=True)
    with (
        explain_memory(method.settings.trainer.name, has_own_codes=True),
        RunLog(loggers, folder, method.settings.composed) as run_log,
    ):
        outcome = method.run(run_log)
        outcome.log(run_log, outcome.metrics, {})
    result = StoredResult.of("codes", outcome.last, outcome.direct.frame_ids, outcome.metrics)
    return _rendered(result, codes.device, method.phases.networks.device, outcome)


def _rendered(
    result: StoredResult, device: torch.device, renderer: torch.device, origin: Outcome | Path | None
) -> Consistent:
    """Render a result on one device, and return it on another."""
    from tempcons.networks.render import render_images

    codes = result.codes.to(device)
    frames = render_images(result.generator, codes, renderer)
    flows = None if result.flows is None else result.flows.to(device)
    return Consistent(codes, result.generator, frames, dict(result.metrics), list(result.frame_ids), origin, flows)


@preserve_training_state()
def load(folder: str | Path, generator: nn.Module | str | Path | None = None, layer: int | str = 0) -> Consistent:
    """Load the result of a run, of a sweep's job, or of :meth:`Consistent.save`. No code from the folder runs.

    Args:
        generator: needed only if the run had a generator of your own: the module as the run got it, or the path of its
            StyleGAN2 checkpoint. It is copied. The result is on the module's device, and otherwise on the CPU.
        layer: for a stack or several people, the layer's number, or the name of its edit. Only layer 0 has metrics.

    Raises:
        TempconsError: the folder has no such result, its file is damaged or newer, or the generator is another.

    Example:
        >>> import tempcons
        >>> result = tempcons.load("outputs/latest")  # doctest: +SKIP
        >>> first_frame = result.generator(result.codes[:1])  # doctest: +SKIP
    """

    from tempcons.consistency.result_file import read_result
    from tempcons.networks.render import device_of

    device = device_of(generator)
    folder = Path(folder).expanduser()
    stored = read_result(folder, generator, layer, device)
    return _rendered(stored, device, device, folder.resolve() if stored.metrics else None)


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

    Example:
        >>> import pytorch_lightning as pl, tempcons, torch
        >>> generator = torch.nn.Sequential(torch.nn.ConvTranspose2d(4, 3, 8, stride=8), torch.nn.Tanh())
        >>> codes = torch.randn(1, 4, 8, 8) + 0.1 * torch.randn(4, 4, 8, 8)
        >>> phases = tempcons.prepare_phases(generator, codes)
        >>> pl.Trainer(devices=1, max_epochs=2).fit(phases.latent_phase(), phases.pairs())  # doctest: +SKIP
    """
    from tempcons.consistency.setup.method import set_up

    return set_up(generator, codes, settings, source, sample_codes).phases
