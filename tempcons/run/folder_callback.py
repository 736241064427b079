"""Hydra callback for a single run whose folder exists already, as with ``hydra.run.dir=FOLDER``."""

from pathlib import Path
from typing import Any

from hydra.core.utils import JobReturn, JobStatus
from hydra.experimental.callback import Callback
from omegaconf import DictConfig, OmegaConf

from tempcons.base.runtime.folder_claim import HYDRA_RUN, Claim, claim_folder
from tempcons.base.settings.cli import report_errors
from tempcons.base.settings.named_inputs import named_inputs


class FolderCallback(Callback):
    """Claims the folder before Hydra overwrites the settings and the log of its earlier run."""

    claim: Claim | None = None

    def on_run_start(self, config: DictConfig, **kwargs: Any) -> None:
        HYDRA_RUN.close()  # of a run in this process that has exited
        folder = OmegaConf.select(config, "hydra.run.dir", throw_on_resolution_failure=False)
        if folder is not None and Path(str(folder)).is_dir() and not config.get("dry_run"):
            with report_errors():  # Hydra would turn an exception into a warning
                self.claim = HYDRA_RUN.enter_context(claim_folder(Path(str(folder)), named_inputs(config)))

    def on_run_end(self, config: DictConfig, **kwargs: Any) -> None:
        job: JobReturn = kwargs["job_return"]
        if self.claim and job.status == JobStatus.COMPLETED:
            self.claim.remove_earlier_run()
        HYDRA_RUN.close()
