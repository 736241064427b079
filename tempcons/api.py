"""The Python API, with one function per command: ``tempcons.edit("talk.mp4", "heavy make-up")``."""

from __future__ import annotations

import re
import secrets
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING

from tempcons.runtime.process_state import preserve_environment, preserve_training_state

if TYPE_CHECKING:  # "import tempcons" must not import torch, which is slow
    from torch import Tensor, nn

    from tempcons.config import Config
    from tempcons.consistency.driver import Phases
    from tempcons.filters.batch import Applied
    from tempcons.networks.image_generator import Sampler
    from tempcons.painting.run import Painted


@dataclass(frozen=True)
class Result:
    """The outputs of a run.

    Attributes:
        folder: contains all output files.
        video: the edited clip or photo. Without compositing, the aligned crops side by side.
        report: a page that compares the source, the direct edit and the result. Not written for photos.
        metrics: the metrics of the result.
    """

    folder: Path
    video: Path
    report: Path
    metrics: dict[str, float]


@preserve_training_state()
def edit(clip: str | Path, *settings: str, edit: str | None = None, folder: str | Path | None = None) -> Result:
    """Edit the face in a video, as ``python train.py clip.path=CLIP edit=EDIT`` does.

    Args:
        clip: a video, a photo, a folder of images, or "demo".
        settings: the name of an edit or a text prompt such as "heavy make-up", and command-line overrides such as
            "edit.strength=1.3", "phase=direct" or "--config-dir=FOLDER".
        edit: the edit as a keyword, or several: "[smile,beard]". Defaults to "smile" unless ``settings`` name one.
        folder: the output folder. Defaults to a new one in ``output.root``.

    Raises:
        TempconsError: invalid input or settings.
    """
    if folder is not None:
        settings = (setting("output.root", Path(folder).parent), *settings)
    settings = tuple(override if "=" in override else f"edit={override}" for override in settings)
    edit_prefixes = ("edit=", "edit.stack=") if edit else ("edit=", "edit.stack=", "edit.target=")
    if not any(override.startswith(edit_prefixes) for override in settings):
        settings = (f"edit={edit or 'smile'}", *settings)
    from tempcons import pipeline
    from tempcons.config import parse
    from tempcons.settings.cli import compose_overrides, expand_arguments, without_directory_flags
    from tempcons.settings.folders import folders_in
    from tempcons.settings.saved_run import save_run

    overrides = without_directory_flags(expand_arguments([setting("clip.path", clip), *settings]))
    composed = compose_overrides(overrides)
    config = parse(composed, folders_in(overrides))
    output_folder = Path(folder or new_folder(config.output.root, config.edit.name))
    metrics = pipeline.run(config, output_folder)
    if not config.dry_run:
        save_run(output_folder, composed, overrides)
    video = next(output_folder.glob("full.*"), output_folder / "side_by_side.mp4")
    return Result(output_folder, video, output_folder / "report.html", metrics)


@dataclass(frozen=True)
class Consistent:
    """The result of :func:`make_consistent`, on the device of the codes that it was given.

    Attributes:
        codes: (T, L, D) after phase 1.
        generator: a frozen float32 copy of the given module, after phase 2.
        frames: (T, 3, H, W) in [-1, 1], rendered from these two.
        metrics: those of the result, such as "e_warp" and "lpips", and each stage's, such as "direct/e_warp".
    """

    codes: Tensor
    generator: nn.Module
    frames: Tensor
    metrics: dict[str, float]


@preserve_training_state()
def make_consistent(
    generator: nn.Module,
    codes: Tensor,
    *settings: str,
    source: Tensor | None = None,
    sample_codes: Sampler | None = None,
) -> Consistent:
    """Remove the flicker from the video that a generator renders from codes, with the paper's two phases.

    Args:
        generator: any differentiable module that maps codes (B, L, D) to images (B, 3, H, W) in [-1, 1]. It is copied.
        codes: (T, L, D), one for each frame. The phases run on a GPU if they are on one, or with "trainer=default".
        settings: as on the command line: "recipe=paper", "phase=latent", "phase2.steps=200", "logger=csv".
        source: (T, 3, H, W) in [-1, 1], the frames that were edited. They tell real change from flicker, and make
            "domain=in" the default.
        sample_codes: maps a count n and a ``torch.Generator`` to typical codes (n, L, D), which set the scale of phase
            1's steps and of L_r (Eq. 7). By default the generator's method of this name, or codes around the clip's.

    Raises:
        TempconsError: invalid input or settings, or training diverged.
    """
    from tempcons.method import render_images, set_up, unwrapped

    method = set_up(generator, codes, settings, source, sample_codes)
    result, metrics = method.run(new_folder(method.settings["output"]["root"], "consistent"))
    tuned, refined = unwrapped(result.generator).to(codes.device), result.codes.to(codes.device)
    return Consistent(refined, tuned, render_images(tuned, refined), metrics)


@preserve_training_state()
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
    from tempcons.method import set_up

    return set_up(generator, codes, settings, source, sample_codes).phases


@preserve_training_state()
def steady(*videos: str | Path, folder: str | Path | None = None) -> Result:
    """Remove the flicker from any tool's edit, as ``tempcons steady ORIGINAL EDITED`` does.

    Args:
        videos: the original and the edited video, or only the edited one. Either may be a folder of images.
            "output.root=..." and "output.cache=..." may follow, as on the command line.
        folder: the output folder. Defaults to a new one in ``output.root``.

    Raises:
        TempconsError: invalid input or settings.
    """
    from tempcons.errors import ConfigError

    settings = [str(value) for value in videos if str(value).startswith("output.")]
    *original, edited = [str(value) for value in videos if str(value) not in settings] or [""]
    if len(original) > 1 or not edited:
        finding = f"{len(original) + 1} videos" if edited else "no video"
        raise ConfigError("steady", f"{finding} given", "give the original and the edit, or only the edit")
    output = compose(*settings).output
    from tempcons.deflicker.run import run

    output_folder = Path(folder or new_folder(output.root, "steady"))
    metrics = run(edited, original[0] if original else None, output_folder, output)
    return Result(output_folder, output_folder / "steady.mp4", output_folder / "report.html", metrics)


@preserve_environment()
def apply(
    filters: str | Path | Sequence[str | Path], clips: str | Path | Sequence[str | Path], *settings: str
) -> list[Applied]:
    """Apply filters to videos and photos, as ``tempcons apply FILTER... CLIP...`` does.

    Args:
        filters: names of ready-made filters, such as "beard", or filter files.
        clips: videos, photos, and folders of them.
        settings: as on the command line: "strength=1.3", "from=2s", "align.face=all", "output.root=FOLDER".

    Returns:
        The outcome for each file: its ``result``, or its ``error``. A file that fails doesn't stop the others.

    Raises:
        TempconsError: an invalid filter or setting.
    """
    from tempcons.filters.batch import apply_to_all
    from tempcons.filters.catalogue import find_filter
    from tempcons.filters.filter import stack
    from tempcons.filters.settings import parse_settings

    names, paths = ([given] if isinstance(given, str | Path) else given for given in (filters, clips))
    stacked = stack([find_filter(str(name)) for name in names])
    return list(apply_to_all(stacked, [Path(path).expanduser() for path in paths], parse_settings(settings)))


@preserve_environment()
def frame(clip: str | Path, *settings: str) -> list[Path]:
    """Write a good frame to paint on, as ``tempcons frame CLIP`` does. Return the image files.

    Args:
        settings: as on the command line: "poses=true", "frame=4.5s", "align.face=1", "output.root=FOLDER".

    Raises:
        TempconsError: invalid input or settings.
    """
    from tempcons.painting.canvas import write_frames
    from tempcons.painting.settings import FRAME_SETTINGS, parse_paint_settings

    return write_frames(Path(clip).expanduser(), parse_paint_settings(settings, FRAME_SETTINGS))


@preserve_environment()
def paint(clip: str | Path, pictures: str | Path | Sequence[str | Path], *settings: str) -> Painted:
    """Propagate the edit of a frame to the whole clip, as ``tempcons paint CLIP PICTURE...`` does.

    Args:
        pictures: painted or restyled frames, transparent layers with only the paint, or folders of them.
        settings: those of :func:`apply`, "frame=ID" for a layer, and "restyled=true" or "restyled=false".

    Raises:
        TempconsError: invalid input, such as a picture that is not a frame of the clip.
    """
    from tempcons.painting import run
    from tempcons.painting.settings import PAINT_COMMAND_SETTINGS, parse_paint_settings

    paths = [Path(path).expanduser() for path in ([pictures] if isinstance(pictures, str | Path) else pictures)]
    return run.paint(Path(clip).expanduser(), paths, parse_paint_settings(settings, PAINT_COMMAND_SETTINGS))


def new_folder(root: str, name: str) -> Path:
    """Return a unique path for a run's folder: ``ROOT/DATE/TIME_NAME_SUFFIX``."""
    now = datetime.now()
    name = re.sub(r"[^\w+]+", "_", name)
    return Path(root) / f"{now:%Y-%m-%d}" / f"{now:%H-%M-%S}_{name}_{secrets.token_hex(3)}"


def compose(*settings: str) -> Config:
    """Compose and validate the configuration of ``python train.py SETTINGS``.

    Raises:
        ConfigError: unknown or invalid settings.
    """
    from tempcons.config import parse
    from tempcons.settings import cli
    from tempcons.settings.folders import folders_in

    return parse(cli.compose(settings), folders_in(settings))


def setting(name: str, path: str | Path) -> str:
    """Format the override ``NAME='PATH'``, quoted because Hydra interprets commas, brackets and spaces."""
    from tempcons.settings.quoting import quoted

    return f"{name}={quoted(str(path))}"
