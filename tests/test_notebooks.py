"""The notebooks run from top to bottom, and are stored with their outputs."""

import os
import re
from pathlib import Path

import pytest

nbformat = pytest.importorskip("nbformat", reason='notebooks need the extra "dev"')
nbclient = pytest.importorskip("nbclient", reason='notebooks need the extra "dev"')
jupyter_client = pytest.importorskip("jupyter_client", reason='notebooks need the extra "dev"')

FOLDER = Path(__file__).parent.parent / "notebooks"
TIMEOUT_S = 900
MAX_BYTES = 300_000
PHASES = ["phase1.epochs=1", "phase1.steps=1", "phase2.steps=1", "metrics.every_epochs=0"]
CLIP = ["inversion=encoder", "residual_motion=false", *PHASES]
TINY = {
    "01_first_edit": ["clip.num_frames=5", "anchor=0", "stitch.detail=false", *CLIP],  # e_long needs frames 0 and 4
    "02_read_a_sweep": ["clip.num_frames=2", *CLIP],
    "03_your_own_generator": PHASES,
    "04_editability": ["clip.num_frames=2", "inversion=encoder", "phase2.epochs=1", *(f"++{s}" for s in PHASES)],
}
# The notebooks run on small random networks, and start their sweeps in their own process, which saves the imports.
RANDOM_WEIGHTS = f"""
import contextlib, gc, os, pathlib, subprocess, sys, unittest.mock
sys.path.append({str(Path(__file__).with_name("helpers"))!r})
import pytest
from command_line import exit_code, own_logging
from shared_work import share_work
from tiny_assets import random_weights
from tempcons.commands import train

def run_here(command, run=subprocess.run, **options):
    if command[1:3] != ["-m", "tempcons"]:
        return run(command, **options)
    with own_logging(), unittest.mock.patch("sys.argv", ["tempcons"]):
        return subprocess.CompletedProcess(command, exit_code(train.main, command[3:]), "", "")

weights = contextlib.ExitStack()
share_work(weights.enter_context(pytest.MonkeyPatch.context()))
weights.enter_context(unittest.mock.patch("subprocess.run", run_here))
weights.enter_context(unittest.mock.patch("tempcons.run.sweep.page.plot_url", lambda *_: ""))  # no notebook shows these
weights.enter_context(random_weights(pathlib.Path(os.environ["TEMPCONS_OUTPUTS"], "weights", "NAME")))
gc.freeze()  # or each collection would visit all modules
"""
PLOTS = {"01_first_edit": "image/png", "02_read_a_sweep": "image/svg+xml", "03_your_own_generator": "image/png"}
PLOTS["04_editability"] = "image/jpeg"
RESULTS = {
    "01_first_edit": ["first_edit/side_by_side.mp4", "first_edit/report.html", "first_edit/masks_phase1.png"],
    "02_read_a_sweep": ["sweeps/notebook/report.html", "sweeps/notebook/pareto.svg"],
    "03_your_own_generator": ["ball/result.safetensors", "ball/report.html"],
    "04_editability": ["sweeps/editability/report.html"],
}


def test_every_notebook_is_known():
    assert sorted(path.stem for path in FOLDER.glob("*.ipynb")) == sorted(RESULTS)


@pytest.mark.parametrize("name", RESULTS)
def test_stored_outputs_are_complete_small_and_portable(name):
    path = FOLDER / f"{name}.ipynb"
    notebook = nbformat.read(path, as_version=4)
    nbformat.validate(notebook)
    counts = [cell.execution_count for cell in notebook.cells if cell.cell_type == "code"]
    assert counts == list(range(1, len(counts) + 1))
    assert PLOTS[name] in output_types(notebook)
    assert path.stat().st_size < MAX_BYTES
    assert not re.search(r"Traceback|Warning|(^|\s)/\w+/", printed_text(notebook))


@pytest.fixture(scope="module")
def kernel(tmp_path_factory):
    """One kernel for all notebooks, so that PyTorch is imported once; and the folder of their outputs."""
    folder = tmp_path_factory.mktemp("notebooks")
    manager = jupyter_client.KernelManager(connection_file=str(folder / "connection.json"))
    variables = {"TEMPCONS_OUTPUTS": str(folder), "IPYTHONDIR": str(folder / "ipython")}
    manager.start_kernel(cwd=str(FOLDER), env=os.environ | variables)
    yield manager, folder
    manager.shutdown_kernel(now=True)


@pytest.mark.slow
@pytest.mark.parametrize("name", RESULTS)
def test_it_runs(name, kernel):
    manager, folder = kernel
    notebook = nbformat.read(FOLDER / f"{name}.ipynb", as_version=4)
    settings = next(cell for cell in notebook.cells if cell.id == "settings")
    settings.source += f"\nQUICK = {TINY[name]}"
    for cell in notebook.cells:  # neither the reader's own Trainer nor the number of jobs follows QUICK
        cell.source = cell.source.replace('"max_epochs": 1', '"max_steps": 2').replace("alpha=0.01,", "alpha=")
    notebook.cells.insert(0, nbformat.v4.new_code_cell("%reset -f"))  # no variable of the last notebook remains
    notebook.cells.insert(1, nbformat.v4.new_code_cell(RANDOM_WEIGHTS.replace("NAME", name)))
    notebook.cells.append(nbformat.v4.new_code_cell("weights.close()"))
    client = nbclient.NotebookClient(notebook, km=manager, timeout=TIMEOUT_S)
    client.execute()
    client.kc.stop_channels()
    assert "Traceback" not in printed_text(notebook)
    for result in RESULTS[name]:
        assert (folder / result).stat().st_size > 0, result
    assert PLOTS[name] in output_types(notebook)


def outputs(notebook) -> list:
    return [output for cell in notebook.cells for output in cell.get("outputs", [])]


def printed_text(notebook) -> str:
    return "".join(output.text for output in outputs(notebook) if output.output_type == "stream")


def output_types(notebook) -> set[str]:
    """Return the MIME types of everything that the notebook displays."""
    return {mime_type for output in outputs(notebook) for mime_type in output.get("data", {})}
