"""Stops a sweep before its first job if clips are missing."""

import os
from collections.abc import Iterator, Sequence

from hydra.core.global_hydra import GlobalHydra
from omegaconf import DictConfig, OmegaConf

from tempcons.base.settings.argument import setting_name
from tempcons.base.settings.quoting import CLIP, override_values
from tempcons.errors import InputError
from tempcons.run.sweep.launchers import launcher_of
from tempcons.video.clip import DEMO

# The jobs of the other launchers run on machines that may have files which this one lacks.
LOCAL_LAUNCHERS = ("BasicLauncher", "JoblibLauncher", "LocalLauncher")


def check_clips(config: DictConfig, jobs: Sequence[Sequence[str]]) -> None:
    """Raise InputError, with all their paths, if clips of these jobs don't exist. A job is a list of overrides."""
    if launcher_of(config.hydra) not in LOCAL_LAUNCHERS:
        return
    paths = dict.fromkeys(_clip_paths(config, jobs))
    if missing := [path for path in paths if path != DEMO and not os.path.exists(os.path.expanduser(path))]:
        finding = f"no such file or folder for {len(missing)} of {len(paths)} clips: {', '.join(missing)}"
        remedy = f"add them, or take them out of the sweep; the working directory is {os.getcwd()}"
        raise InputError("clip", finding, remedy)


def _clip_paths(config: DictConfig, jobs: Sequence[Sequence[str]]) -> Iterator[str]:
    """Yield the path of each choice of a clip. Composing is slow, so it is done once for each, and only if needed."""
    choices = {tuple(item for item in job if setting_name(item) in ("clip", CLIP, "codes")): job for job in jobs}
    for choice, job in choices.items():
        if len(choice) == 1 and setting_name(choice[0]) == CLIP and "${" not in choice[0]:
            yield from map(str, override_values(choice[0]))
            continue
        composed = GlobalHydra.instance().config_loader().load_sweep_config(config, list(job))
        path = OmegaConf.select(composed, CLIP, throw_on_resolution_failure=False)
        if path is not None and composed.get("codes") is None:
            yield str(path)
