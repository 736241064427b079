"""Setup for all tests: offline W&B, their order, a fixed random seed, and shared work."""

# ruff: noqa: E402

import gc
import multiprocessing
import os
import runpy
from collections.abc import Iterator
from pathlib import Path

os.environ |= {"WANDB_MODE": "offline", "WANDB_ERROR_REPORTING": "false", "WANDB_SILENT": "true"}
os.environ["WANDB_CONSOLE"] = "off"  # its hook on stdout would outlive the test, and log errors in later ones
if os.environ.get("OMP_NUM_THREADS") == "1":  # as make sets it; OpenCV has a variable of its own
    os.environ.setdefault("OPENCV_FOR_THREADS_NUM", "1")
if not (WANTS_REAL_GPU := os.environ.get("TEMPCONS_TEST_GPU") == "1"):  # only make test-gpu uses the machine's GPU
    os.environ["CUDA_VISIBLE_DEVICES"] = ""

SITE = Path(__file__).parent / "helpers" / "site"
runpy.run_path(str(SITE / "sitecustomize.py"))
os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, [str(SITE), os.environ.get("PYTHONPATH")]))

import pytest
from scheduling import UnitScheduling, sort_longest_first

from tempcons.base.runtime.allocator import keep_freed_memory, release_freed_memory

# PyTorch is imported inside the functions, because the process that only distributes the tests doesn't need it.


def pytest_xdist_make_scheduler(config: pytest.Config, log) -> UnitScheduling:
    config.option.loadscopereorder = False  # xdist would start with the files that have the most tests
    return UnitScheduling(config, log)


@pytest.hookimpl(trylast=True)  # after the selection by markers
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    from tempcons.networks.training.gpu import gpu_problem

    sort_longest_first(items)
    for item in items:
        if WANTS_REAL_GPU and item.get_closest_marker("gpu") and (problem := gpu_problem()):
            item.add_marker(pytest.mark.skip(reason=f"no usable GPU: {problem}"))


def pytest_runtest_logstart() -> None:
    """Keep the garbage collector away from all that outlives a test, or each collection takes a second."""
    gc.collect()
    gc.freeze()


@pytest.fixture(autouse=True, scope="session")
def shared_work() -> Iterator[None]:
    from shared_work import share_work

    with pytest.MonkeyPatch.context() as patch:
        share_work(patch)
        yield


@pytest.fixture(autouse=True, scope="module")
def released_memory() -> Iterator[None]:
    yield
    release_freed_memory()


@pytest.fixture(autouse=True)
def same_start() -> None:
    """Seed torch and set up the allocator, so that a test doesn't depend on those that ran before it."""
    import torch

    torch.default_generator.manual_seed(0)
    keep_freed_memory()  # as in a run; the functions of the API switch it off when they return


@pytest.fixture
def fork_server(monkeypatch: pytest.MonkeyPatch) -> str:
    """Start the processes of ``trainer.devices`` from a server that imports PyTorch once; return the start method.

    They get their arguments pickled, as spawned processes do. ``test_own_components`` has spawned ones.
    """
    if "forkserver" not in multiprocessing.get_all_start_methods():
        return "spawn"
    multiprocessing.set_forkserver_preload(["tempcons.consistency.driver"])
    monkeypatch.setattr("tempcons.networks.training.processes.START_METHOD", "forkserver")
    return "forkserver"


@pytest.fixture(scope="module")
def shared_renderings() -> Iterator[None]:
    """For a file of runs with the real generator: render nothing twice."""
    from shared_renderings import share_renderings

    with pytest.MonkeyPatch.context() as patch:
        share_renderings(patch)
        yield


@pytest.fixture
def without_plots(monkeypatch: pytest.MonkeyPatch) -> None:
    """Leave the plots out of a sweep's page. They take seconds, and have tests of their own."""
    monkeypatch.setattr("tempcons.run.sweep.page.plot_url", lambda *_: "")
