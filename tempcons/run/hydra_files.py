"""The saved settings and the log of a run that Hydra starts. Like its other files, they replace none of the user's."""

import logging
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from hydra.core.hydra_config import HydraConfig
from omegaconf import DictConfig, OmegaConf

from tempcons.base.runtime.folder_claim import claim_folder
from tempcons.base.runtime.own_files import FileRecord, fingerprint, move_others_aside, write_own
from tempcons.base.runtime.run_files import LOG, SETTINGS
from tempcons.base.settings.named_inputs import named_inputs
from tempcons.base.settings.saved_run import save_run, settings_files


@contextmanager
def files_of_single_run(config: DictConfig, folder: Path) -> Iterator[None]:
    """Claim the folder of a run, and write its settings and its log with its other files. A dry run writes nothing.

    Raises:
        TempconsError: see :func:`~tempcons.base.runtime.folder_claim.claim_folder`.
    """
    if config.get("dry_run"):
        with _unopened_log(folder) as handler:
            if handler:
                handler.baseFilename = os.devnull
            yield
        return
    with claim_folder(folder, named_inputs(config)) as claim, _unopened_log(folder) as handler:
        if not _hydra_has_saved():
            claim.reserve(*SETTINGS, LOG)
            if handler:
                handler.baseFilename = str(claim.staging / LOG)
            save_run(claim.staging, config, _overrides(), HydraConfig.get())
        yield


@contextmanager
def files_of_job(config: DictConfig, folder: Path) -> Iterator[None]:
    """Write the settings of a sweep's job, and continue its log. Both are in place at once, to watch the job by."""
    with _unopened_log(folder) as handler:
        if handler:
            move_others_aside(folder, LOG)
        try:
            texts = {} if _hydra_has_saved() else settings_files(config, _overrides(), HydraConfig.get())
            for name, text in texts.items():
                write_own(folder, name, text.encode(), makes_room=True)
            yield
        finally:
            if handler:
                FileRecord(folder, LOG).write({LOG: fingerprint(folder, LOG)})


def _hydra_has_saved() -> bool:
    """Return whether the user has told Hydra to write its files itself, as its callback for pickles needs."""
    return HydraConfig.get().output_subdir == "config"


def _overrides() -> Any:
    return OmegaConf.to_container(HydraConfig.get().overrides.task)


@contextmanager
def _unopened_log(folder: Path) -> Iterator[logging.FileHandler | None]:
    """Yield the handler that Hydra has set up for the log in a folder, if there is one, and remove it afterwards."""
    root = logging.getLogger()
    unopened = (item for item in root.handlers if isinstance(item, logging.FileHandler) and item.stream is None)
    handler = next((item for item in unopened if Path(item.baseFilename) == folder / LOG), None)
    try:
        yield handler
    finally:
        if handler:
            root.removeHandler(handler)
            handler.close()
