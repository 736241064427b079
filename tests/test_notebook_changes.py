"""What a researcher changes between two cells, in a real kernel: the code of a loss, and the call into one folder."""

import ast
import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from tiny import ROOT
from tiny_family import face_clip

import tempcons

jupyter_client = pytest.importorskip("jupyter_client", reason='notebooks need the extra "dev"')

pytestmark = pytest.mark.slow

TIMEOUT_S = 600
LOSS = """from tempcons import AddedLoss

SCALE = 1


class Own(AddedLoss):
    phases = ["phase2"]

    def forward(self, pair, flow, batch):
        return 0 * pair.small.mean() + SCALE * 2
"""
# The kernel imports a copy of the package, so that a test can edit it. The networks are small and random.
SETUP = f"""
import contextlib, gc, importlib, os, pathlib, sys
sys.path[:0] = [os.path.abspath("checkout"), {str(ROOT / "tests" / "helpers")!r}]
import pytest, tempcons
from shared_work import share_work
from tiny_assets import random_weights
assert "checkout" in tempcons.__file__

weights = contextlib.ExitStack()
share_work(weights.enter_context(pytest.MonkeyPatch.context()))
weights.enter_context(random_weights(pathlib.Path("weights").absolute()))
QUICK = "inversion=encoder trainer=cpu phase1.epochs=1 phase1.steps=1 phase2.steps=1 metrics.every_epochs=0".split()
QUICK += ["align.landmarks_path=points.npy", "output.cache=cache", "logger.wandb=disabled", "residual_motion=false"]

def train(target):
    "Return the value of the loss, and whether phase 2 came from the cache."
    loss = f"+losses.own._target_={{target}}", "+losses.own.weight=1"
    result = tempcons.edit("talk.mp4", *QUICK, "phase=generator", *loss)
    return result.metrics["train/loss_own"], "phase2" in result.reused

def edit(name, old, new):
    path = pathlib.Path(name)
    changed, text = path.stat().st_mtime, path.read_text("utf-8")
    assert old in text
    path.write_text(text.replace(old, new, 1), "utf-8")
    os.utime(path, (changed + 2, changed + 2))  # autoreload looks at the time

from tempcons.base.cache.code_hash import hash_target
gc.freeze()  # or each collection would visit all modules
"""


@pytest.fixture(scope="module")
def folder(tmp_path_factory) -> Path:
    folder = tmp_path_factory.mktemp("cells")
    package = Path(tempcons.__file__).parent
    shutil.copytree(package, folder / "checkout/tempcons")
    shutil.copytree(package.parent / "conf", folder / "checkout/conf")
    (folder / "unchanged.py").write_text(LOSS, encoding="utf-8")
    face_clip(folder, 3)
    return folder


@pytest.fixture(scope="module")
def cell(folder) -> Iterator[Callable[..., Any]]:
    """Run a cell, and return the value of its last line; with ``printed``, its output instead."""
    manager = jupyter_client.KernelManager(connection_file=str(folder / "connection.json"))
    manager.start_kernel(cwd=str(folder), env=os.environ | {"IPYTHONDIR": str(folder / "ipython")})
    client = manager.client()
    client.start_channels()
    client.wait_for_ready(TIMEOUT_S)

    def cell(code: str, printed: bool = False) -> Any:
        messages: list[dict] = []
        reply = client.execute_interactive(code, timeout=TIMEOUT_S, output_hook=messages.append)["content"]
        assert reply["status"] == "ok", "\n".join(reply["traceback"])
        if printed:
            return "".join(message["content"].get("text", "") for message in messages)
        values = [message["content"]["data"] for message in messages if message["msg_type"] == "execute_result"]
        return ast.literal_eval(values[0]["text/plain"]) if values else None

    try:
        cell(SETUP)
        yield cell
    finally:
        client.stop_channels()
        manager.shutdown_kernel(now=True)


@pytest.fixture
def autoreload(cell) -> Iterator[None]:
    cell("%load_ext autoreload\n%autoreload 2")
    yield
    cell("%autoreload 0")


def hash_in_new_process(folder: Path, target: str) -> str:
    code = f"import sys; sys.path[:0] = ['checkout']; import tempcons.base.cache.code_hash as h; print(h.hash_target({target!r}))"  # noqa: E501
    return subprocess.check_output([sys.executable, "-c", code], cwd=folder, text=True).strip()


def test_a_module_that_is_edited_after_its_import_leaves_nothing_for_the_new_code(cell, folder):
    (folder / "imported.py").write_text(LOSS, encoding="utf-8")
    assert cell("import imported; edit('imported.py', '* 2', '* 3'); train('imported.Own')") == (2, False)
    assert cell("hash_target('imported.Own')") != hash_in_new_process(folder, "imported.Own")
    assert cell("importlib.reload(imported); train('imported.Own')") == (3, False)


def test_autoreload_trains_with_each_new_loss(cell, folder, autoreload):
    (folder / "own.py").write_text(LOSS, encoding="utf-8")
    assert cell("train('own.Own')") == (2, False)
    assert cell("edit('own.py', '* 2', '* 3'); train('own.Own')") == (2, False)  # it is reloaded before the next cell
    assert cell("train('own.Own')") == (3, False)


def test_a_module_that_is_older_than_the_kernel_shares_its_results(cell, folder):
    assert cell("train('unchanged.Own')") == (2, False)
    assert "phase2" in cell("print(train('unchanged.Own'))", printed=True).partition("from the cache: ")[2]
    assert cell("hash_target('unchanged.Own')") == hash_in_new_process(folder, "unchanged.Own")


def test_a_change_that_is_undone_in_the_cell_of_the_call_is_not_shared(cell, folder, autoreload):
    (folder / "undone.py").write_text(LOSS, encoding="utf-8")
    cell("import undone")
    cell("edit('undone.py', 'SCALE = 1', 'SCALE = 5')")
    scale, key = cell("edit('undone.py', 'SCALE = 5', 'SCALE = 1'); undone.SCALE, hash_target('undone.Own')")
    assert scale == 5
    assert key != hash_in_new_process(folder, "undone.Own")


def test_a_class_in_a_cell_trains_as_it_was_last_defined(cell):
    for scale in (1, 4):
        cell(LOSS.replace("SCALE = 1", f"SCALE = {scale}"))
        assert cell("train('__main__.Own')") == (2 * scale, False)


def test_calls_into_one_folder_name_and_leave_only_their_own_files(cell, folder):
    run = folder / "first_edit"
    call = "r = tempcons.edit('talk.mp4', *QUICK, {}, folder='first_edit'); r.video.name, r.report and r.report.name"
    assert cell(call.format("edit='smile'")) == ("full.mp4", "report.html")
    (run / "notes.txt").write_text("mine", encoding="utf-8")
    assert cell(call.format("'phase=direct', edit='older'")) == ("side_by_side.mp4", "report.html")
    assert not {"full.mp4", "filter.safetensors", "phase2.mp4"} & set(os.listdir(run))
    assert cell(call.format("'draft=true', edit='smile'")) == ("full.mp4", None)
    assert not {"report.html", "result.safetensors", "metrics.json"} & set(os.listdir(run))
    assert (run / "notes.txt").exists()


def test_an_edit_that_is_given_twice_is_refused(cell):
    with pytest.raises(AssertionError, match="the edit is given twice"):
        cell("tempcons.edit('talk.mp4', *QUICK, 'edit=smile', edit='older')")


def test_autoreload_of_our_own_losses_trains_again_and_keeps_the_inversion(cell, autoreload):
    """It comes last, as the kernel shares no phase with other processes afterwards."""
    call = "r = tempcons.edit('talk.mp4', *QUICK, 'phase=generator'); r.metrics['train/loss'], r.reused"
    loss, _ = cell(call)
    cell("edit('checkout/tempcons/consistency/losses.py', 'return ', 'return 2 * ')")
    changed, reused = cell(call)
    assert changed != loss
    assert "phase2" not in reused
    assert "codes" in reused
