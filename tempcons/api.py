"""The Python API, with one function per command: ``tempcons.edit("talk.mp4", "heavy make-up")``."""

from __future__ import annotations  # inspect.signature would look up the names that only mypy imports

from dataclasses import dataclass
from os import PathLike
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast, overload

from tempcons.base.runtime.new_files import new_folder
from tempcons.base.runtime.process_state import preserve_environment, preserve_training_state
from tempcons.base.runtime.run_files import PHOTO, SETTINGS, VIDEO
from tempcons.base.runtime.stage_log import collect_reused, print_reused
from tempcons.errors import ConfigError

if TYPE_CHECKING:  # "import tempcons" must not import torch, which is slow
    from tempcons.run.config import Config


@dataclass(frozen=True)
class Result:
    """The outputs of a run.

    Attributes:
        folder: contains all output files.
        video: the edited clip or photo. Without compositing, the aligned crops side by side. None for a dry run.
        report: a page that compares the source, direct edit and result. None for a photo, a draft or a dry run.
        metrics: the metrics of the result, and for an edit the last value of all else that the run logged.
        reused: the stages that came from the cache, such as "codes" and "phase2".

    Example:
        >>> import tempcons
        >>> result = tempcons.edit("demo", "nada_sketch")  # doctest: +SKIP
        >>> print(result.video, result.metrics["e_warp"])  # doctest: +SKIP
    """

    folder: Path
    video: Path | None
    report: Path | None
    metrics: dict[str, float]
    reused: tuple[str, ...] = ()


@preserve_training_state()
def edit(
    clip: str | Path, *settings: str, edit: str | list[str] | None = None, folder: str | Path | None = None
) -> Result:
    """Edit the face in a video, as ``python train.py clip.path=CLIP edit=EDIT`` does.

    Args:
        clip: a video, a photo, a folder of images, or "demo".
        settings: the name of an edit or a text prompt such as "heavy make-up", and command-line overrides such as
            "edit.strength=1.3", "phase=direct" or "--config-dir=FOLDER".
        edit: the edit as a keyword, or several: "[smile,beard]". Defaults to "smile" unless ``settings`` name one.
        folder: the output folder, in which this run replaces an earlier one. Defaults to a new one in ``output.root``.

    Raises:
        TempconsError: invalid input or settings, or an edit both in ``settings`` and as ``edit``.

    Example:
        >>> import tempcons
        >>> tempcons.edit("talk.mp4", "beard", "edit.strength=1.3").video  # doctest: +SKIP
    """
    edit = f"[{','.join(edit)}]" if isinstance(edit, list) and all(isinstance(name, str) for name in edit) else edit
    for value in (*settings, *([] if edit is None else [edit])):
        if not isinstance(value, str):
            remedy = (
                "name an edit, or give a text prompt. To edit codes with your own function, subclass tempcons.Editor; "
                "to edit pixels, apply it to the frames and pass them to tempcons.steady"
            )
            raise ConfigError("edit", f"an edit or a setting must be a string, not a {type(value).__name__}", remedy)
    if folder is not None:
        settings = (setting("output.root", Path(folder).parent), *settings)
    settings = tuple(override if "=" in override else f"edit={override}" for override in settings)
    settings = _with_edit(settings, cast(str | None, edit))  # checked above
    from tempcons.base.settings.cli import compose_overrides, without_directory_flags
    from tempcons.base.settings.origin import Origin
    from tempcons.base.settings.saved_run import save_run
    from tempcons.run.arguments import expand_arguments
    from tempcons.run.config import parse
    from tempcons.run.stages.job import claim_for_run

    overrides = without_directory_flags(expand_arguments([setting("clip.path", clip), *settings]))
    composed = compose_overrides(overrides)
    config = parse(composed, Origin.of_overrides(overrides))
    output_folder = Path(folder or new_folder(config.output.root, config.edit.name)).expanduser()
    with collect_reused() as reused, claim_for_run(config, output_folder) as claim:
        if claim:
            claim.reserve(*SETTINGS)
        metrics = run_pipeline(config, output_folder)
        if claim:
            save_run(claim.staging, composed, overrides)
    written = set(claim.published if claim else ())
    video = _first_written(output_folder, written, *VIDEO, *PHOTO, "side_by_side.mp4")
    report = _first_written(output_folder, written, "report.html")
    return Result(output_folder, video, report, metrics, tuple(reused))


def _with_edit(settings: tuple[str, ...], edit: str | None) -> tuple[str, ...]:
    """Add the keyword ``edit`` to the settings, or the default edit if neither has one."""
    named = [override for override in settings if override.lstrip("+").startswith(("edit=", "edit.stack="))]
    if edit and named:
        finding = f"the edit is given twice, as {named[0]} and as the keyword edit={edit!r}"
        raise ConfigError("edit", finding, 'give it once, or several as a list: edit=["smile", "older"]')
    has_prompt = any(override.startswith("edit.target=") for override in settings)
    if named or (has_prompt and not edit):
        return settings
    return f"edit={edit or 'smile'}", *settings


def _first_written(folder: Path, written: set[str], *names: str) -> Path | None:
    return next((folder / name for name in names if name in written), None)


@overload
def steady(*arguments: str | Path, folder: str | Path | None = None) -> Result: ...  # type: ignore[overload-overlap]


@overload
def steady[Video](video: Video, /, *arguments: Any) -> Video: ...


@preserve_environment()
def steady(*arguments: Any, folder: str | Path | None = None) -> Any:
    """Remove the flicker from any tool's edit, as ``tempcons steady ORIGINAL EDITED`` does.

    The videos may also be in memory: arrays or tensors (T, H, W, C), (T, C, H, W) or (T, H, W), or lists of their
    frames. Pictures are uint8, or floats in [0, 1] or [-1, 1]. Data such as depth may have any unit. The videos need
    the same number of frames, and take only the setting "strength".

    Args:
        arguments: the original and the edited video, or only the edited one. Either may be a folder of images. Settings
            may follow, as on the command line: "strength=0.5", "clip.end=4s", "output.root=FOLDER".
        folder: the output folder, in which this run replaces an earlier one. Defaults to a new one in ``output.root``.

    Returns:
        The files of the result. For videos in memory, the steady frames in the form of the edited ones.

    Raises:
        TempconsError: invalid input or settings.

    Example:
        >>> import numpy as np, tempcons
        >>> original = np.random.default_rng(0).integers(60, 180, (1, 64, 64, 3), np.uint8).repeat(12, axis=0)
        >>> edited = original.copy()
        >>> edited[::2] += 20
        >>> brightness = tempcons.steady(original, edited).mean(axis=(1, 2, 3))
        >>> bool(np.abs(np.diff(brightness)).max() < 2)
        True
    """
    from tempcons.tools.deflicker.settings import is_setting, parse_steady_settings

    videos = [value for value in arguments if not is_setting(value)]
    settings = list(filter(is_setting, arguments))
    if len(videos) not in (1, 2):
        finding = f"{len(videos)} videos" if videos else "no video"
        raise ConfigError("steady", f"{finding} given", "give the original and the edit, or only the edit")
    original = videos[0] if len(videos) == 2 else None
    edited = videos[-1]
    config = parse_steady_settings(settings)
    if not all(isinstance(video, str | PathLike) for video in videos):
        from tempcons.tools.deflicker.in_memory import steady_in_memory

        if folder is not None or any(not setting.startswith("strength=") for setting in settings):
            raise ConfigError("steady", "videos in memory take only the setting strength", "leave the others out")
        return steady_in_memory(edited, original, config.strength)
    from tempcons.tools.deflicker.run import run

    output_folder = Path(folder or new_folder(str(config.root), "steady")).expanduser()
    with collect_reused() as reused:
        video, metrics = run(str(edited), None if original is None else str(original), output_folder, config)
    print_reused(reused)
    return Result(output_folder, video, output_folder / "report.html", metrics, tuple(reused))


def compose(*settings: str) -> Config:
    """Compose and validate the configuration of ``python train.py SETTINGS`` on this machine.

    Raises:
        ConfigError: unknown or invalid settings.

    Example:
        >>> import tempcons
        >>> config = tempcons.compose("edit=nada_sketch", "lambda_r=50")
        >>> config.edit.name, config.recipe.lambda_r
        ('nada_sketch', 50.0)
    """
    from tempcons.base.settings.cli import compose_overrides
    from tempcons.base.settings.origin import Origin
    from tempcons.run.arguments import expand_arguments
    from tempcons.run.config import parse

    overrides = expand_arguments(settings)
    return parse(compose_overrides(overrides), Origin.of_overrides(overrides))


def run_pipeline(config: Config, folder: str | Path) -> dict[str, float]:
    """Run the stages that ``config`` selects, reusing cached ones, and write the outputs to ``folder``.

    They replace an earlier run in that folder. If this run fails before it has a video, the earlier one stays.

    Returns:
        The result's metrics, such as "e_warp", and the last value of every other key that the run logged, such as
        "direct/e_warp" and "val/lpips". Empty for a photo, a draft or a dry run.

    Raises:
        TempconsError: invalid input or settings.
        NotCachedError: a dry run reached a stage that isn't cached.
        KeyboardInterrupt: the run was stopped. Finished stages and the last checkpoint stay in the cache.

    Example:
        >>> import tempcons
        >>> tempcons.run_pipeline(tempcons.compose("edit=nada_sketch"), "outputs/sketch")  # doctest: +SKIP
    """
    from tempcons.run import pipeline
    from tempcons.run.record import recorded

    folder = Path(folder).expanduser()
    with recorded(folder, config.composed, config.origin):
        return pipeline.run_pipeline(config, folder)


def setting(name: str, path: str | Path) -> str:
    """Format the override ``NAME='PATH'``, quoted because Hydra interprets commas, brackets and spaces."""
    from tempcons.base.settings.quoting import quoted

    return f"{name}={quoted(str(path))}"
