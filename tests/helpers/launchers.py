"""The arguments and the environment of a sweep in real processes, all of which stay on this machine."""

import os
from pathlib import Path

import pytest

from tempcons.networks.weights import registry

ROOT = Path(__file__).parents[2]
PLUGINS = {"joblib": "joblib", "submitit_local": "submitit", "ray": "ray"}
LOCAL_RAY = [
    "hydra.launcher.ray.init.address=local",
    "+hydra.launcher.ray.init.num_cpus=2",
    "+hydra.launcher.ray.init.include_dashboard=false",
]


def launched_by(launcher: str) -> list[str]:
    """Return the arguments for a launcher; skips the test if its plugin isn't installed."""
    if launcher != "basic":
        name = f"hydra_plugins.hydra_{PLUGINS[launcher]}_launcher"
        pytest.importorskip(name, reason="the extra 'cluster' isn't installed")
    return [f"hydra/launcher={launcher}", *(LOCAL_RAY if launcher == "ray" else [])]


def sweep_environment(home: Path) -> dict[str, str]:
    """Return the environment of a sweep with one thread, and with this home folder."""
    paths = os.pathsep.join([str(ROOT), str(ROOT / "tests" / "helpers"), os.environ["PYTHONPATH"]])
    # Ray stays on this machine. Without this file in the home folder, it would ask the metadata addresses of clouds.
    (home / "ray_bootstrap_config.yaml").write_text("{}", encoding="utf-8")
    local_ray = {"HOME": str(home), "RAY_AUTH_MODE": "disabled", "RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0"}
    downloads = {registry.CACHE_VARIABLE: str(registry.weights_folder().parent)}  # they stay where they are
    return os.environ | local_ray | downloads | {"OMP_NUM_THREADS": "1", "PYTHONPATH": paths}
