"""``train.py`` with a stand-in for the pipeline, whose metrics follow from the settings at once.

Every run of a job adds its process number to ran.txt. ``SWEEP_APP_STOP_AT`` names an alpha whose jobs
wait to be killed when they run for the first time.
"""

import os
import time
from pathlib import Path
from typing import Any

import hydra
from hydra.core.hydra_config import HydraConfig
from omegaconf import DictConfig

from tempcons.base.cache import write_json
from tempcons.base.settings.hydra_internals import lazy_help_allowed
from tempcons.base.settings.recipes import plain_values
from tempcons.errors import ConfigError
from tempcons.run.record import recorded
from tempcons.run.sweep import job
from tempcons.run.sweep.search import Objectives

CONF = Path(__file__).parents[2] / "conf"


def metrics(e_warp: float, distance: float) -> dict[str, Any]:
    """One entry of metrics.json."""
    own = {"e_warp": e_warp, "e_long": 2 * e_warp, "distance": distance, "sharpness": 0.95, "motion": 1.0}
    own |= {"e_warp_lai2018": 4 * e_warp, "coarse_detail": 0.85}
    return {**own, "second_flow": {"other": {"e_warp": 3 * e_warp}}}


def write_results(folder: Path, lambda_r: float, alpha: float, phase: str = "both") -> dict[str, float]:
    """What a run leaves for tables; more regularisation keeps the edit, larger steps remove flicker."""
    result = metrics(1e-4 * (1 + lambda_r) / (1 + 10 * alpha), alpha / (1 + lambda_r))
    phases = {"direct": {}, "latent": {"phase1": result}, "generator": {"phase2": result}}
    controls = {"smoothed_codes": metrics(5e-4, 0.1), "flow_warped_mean": metrics(4e-4, 0.05)}
    own = phases.get(phase, {"phase1": metrics(6e-4, 0.1), "phase2": result})
    write_json(
        folder / "metrics.json",
        {"direct": metrics(9e-4, 0.0), **own, "controls": controls, "conditions": {"flow": "dis"}},
    )
    write_json(folder / "manifest.json", {"settings": {"seed": 0}})
    logged = {name: value for name, value in result.items() if isinstance(value, float)}
    return logged | {"lpips": result["distance"], "e_warp_reduction": 100 * (1 - result["e_warp"] / 9e-4)}


def stand_in(config: DictConfig, folder: Path) -> dict[str, float]:
    """Like the pipeline, without its work."""
    is_first = not (folder / "ran.txt").exists()
    with (folder / "ran.txt").open("a", encoding="utf-8") as file:
        file.write(f"{os.getpid()}\n")
    if config.alpha < 0:
        raise ConfigError("config", f"alpha = {config.alpha}", "use 0 or more")
    if config.alpha > 1:
        raise ValueError("a fault of the program")
    if is_first and str(config.alpha) == os.environ.get("SWEEP_APP_STOP_AT"):
        (folder / "waiting").touch()
        time.sleep(600)
    with recorded(folder, plain_values(config), job.job_origin()):
        return write_results(folder, config.lambda_r, config.alpha, config.phase)


@hydra.main(version_base=None, config_path=str(CONF), config_name="config")
def train(config: DictConfig) -> Objectives | None:
    """As in train.py."""
    job.run = stand_in
    return job.run_job(config, Path(HydraConfig.get().runtime.output_dir))


if __name__ == "__main__":
    import pytest  # a launcher's workers may import this module, and need neither
    from shared_settings import share_composition

    patch = pytest.MonkeyPatch()
    share_composition(patch)
    patch.setattr("tempcons.run.sweep.page.plot_url", lambda *_: "")  # the plots are slow, and have tests of their own
    with lazy_help_allowed():
        train()
