"""Setup for all tests: offline W&B, a fixed random seed, and shared work."""

# ruff: noqa: E402

import gc
import multiprocessing
import os
import runpy
from collections.abc import Iterator
from pathlib import Path

os.environ |= {"WANDB_MODE": "offline", "WANDB_ERROR_REPORTING": "false", "WANDB_SILENT": "true"}
if os.environ.get("OMP_NUM_THREADS") == "1":  # as make sets it; OpenCV has a variable of its own
    os.environ.setdefault("OPENCV_FOR_THREADS_NUM", "1")
if not (WANTS_REAL_GPU := os.environ.get("TEMPCONS_TEST_GPU") == "1"):  # only make test-gpu uses the machine's GPU
    os.environ["CUDA_VISIBLE_DEVICES"] = ""

SITE = Path(__file__).parent / "helpers" / "site"
runpy.run_path(str(SITE / "sitecustomize.py"))
os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, [str(SITE), os.environ.get("PYTHONPATH")]))

import pytest
import torch
from shared_work import IS_CACHING, share_composition, share_generator, share_recipes, share_tracking

from tempcons.base.runtime.allocator import keep_freed_memory, release_freed_memory
from tempcons.networks.training.gpu import gpu_problem


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        if WANTS_REAL_GPU and item.get_closest_marker("gpu") and (problem := gpu_problem()):
            item.add_marker(pytest.mark.skip(reason=f"no usable GPU: {problem}"))


def pytest_runtest_logstart() -> None:
    """Keep the garbage collector away from all that outlives a test, or each collection takes a second."""
    gc.collect()
    gc.freeze()


@pytest.fixture(autouse=True, scope="session")
def shared_work() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        if IS_CACHING:
            for share in share_composition, share_recipes, share_tracking, share_generator:
                share(patch)
        yield


@pytest.fixture(autouse=True, scope="module")
def released_memory() -> Iterator[None]:
    yield
    release_freed_memory()


@pytest.fixture(autouse=True)
def same_start() -> None:
    """Seed torch and set up the allocator, so that a test doesn't depend on those that ran before it."""
    torch.default_generator.manual_seed(0)
    keep_freed_memory()  # as in a run; the functions of the API switch it off when they return


@pytest.fixture
def fork_server(monkeypatch: pytest.MonkeyPatch) -> None:
    """Start the processes of ``trainer.devices`` from a server, which imports PyTorch once for all of them.

    They get their arguments pickled, as spawned processes do. ``test_own_components`` has spawned ones.
    """
    if "forkserver" in multiprocessing.get_all_start_methods():
        multiprocessing.set_forkserver_preload(["tempcons.consistency.driver"])
        monkeypatch.setattr("tempcons.networks.training.processes.START_METHOD", "forkserver")
