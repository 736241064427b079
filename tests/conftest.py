"""Setup for all tests: offline W&B, a fixed random seed, shared work, and which files are slow."""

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

TESTS = Path(__file__).parent
SITE = TESTS / "helpers" / "site"
runpy.run_path(str(SITE / "sitecustomize.py"))
os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, [str(SITE), os.environ.get("PYTHONPATH")]))

import pytest
import torch
from shared_work import IS_CACHING, share_composition, share_generator, share_recipes, share_tracking

from tempcons.base.runtime.allocator import keep_freed_memory, release_freed_memory
from tempcons.networks.training.gpu import gpu_problem

# Files that take more than about ten seconds: they run whole commands, start processes, or use the real networks on
# many frames. They count as marked ``slow``.
SLOW_FILES = """
    app/test_app app/test_keyframes app/test_same_pixels app/test_server commands/test_cli commands/test_doctor
    editing/inversion/test_coarse_passes editing/inversion/test_glasses editing/styles/test_learning editing/test_text
    experiments/test_experiments experiments/test_memory faces/test_align run/stages/test_long_clip
    run/sweep/test_hydra_commands run/sweep/test_logged_sweep run/sweep/test_repeated_job run/sweep/test_sweep test_api
    test_bad_inputs test_callers_process test_end_to_end test_photo test_quick_start test_real_face test_several_people
    tools/comparison/test_compare_command tools/deflicker/test_steady_command tools/deflicker/test_what_is_meant
    tools/filters/test_apply tools/filters/test_real_people tools/keyframes/test_paint
    tools/keyframes/test_people_and_files tools/keyframes/test_portrait tools/keyframes/test_restyled
    tools/keyframes/test_returned_pictures
""".split()  # noqa: SIM905


@pytest.hookimpl(tryfirst=True)  # before ``-m`` selects
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    paths = {TESTS / f"{name}.py" for name in SLOW_FILES}
    if missing := sorted(str(path) for path in paths if not path.exists()):
        raise pytest.UsageError(f"SLOW_FILES names files that don't exist: {', '.join(missing)}")
    for item in items:
        if item.path in paths:
            item.add_marker(pytest.mark.slow)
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
