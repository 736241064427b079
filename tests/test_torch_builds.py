"""``make`` with fake installers: it is quiet unless they fail, and a changed ``TORCH`` replaces the old build."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.version import Version

ROOT = Path(__file__).parent.parent
needs_make = pytest.mark.skipif(not shutil.which("make"), reason="make isn't installed")
BUILD = ("torchvision", "triton", "cuda-toolkit", "nvidia-cublas", "nvidia-nccl-cu13", "nvidia-nvtx")
OTHERS = ("numpy", "torchmetrics", "pytorch-lightning", "nvidia-ml-py")
# Stands for Python and for uv. It records its calls, and fails if its arguments match the pattern in $FAIL.
FAKE = f"""#!/bin/sh
case "$*" in
  -c*) ;;
  -I*) exec "{sys.executable}" -S "$@";;
  *"pip list"*) printf '%s==1\\n' torch {" ".join(BUILD + OTHERS)};;
  $FAIL) echo "Collecting torch"; echo "No space left" >&2; exit 1;;
  *) echo "ran $*" | tee -a "$(dirname "$0")/calls";;
esac
"""


@pytest.fixture
def venv(tmp_path, monkeypatch) -> Path:
    """A finished environment with the default build."""
    for name in ("TORCH", "MAKEFLAGS"):  # as set by ``make test TORCH=cpu``
        monkeypatch.delenv(name, raising=False)
    (tmp_path / "bin").mkdir()
    for program in (tmp_path / "bin" / "python", tmp_path / "bin" / "uv"):
        program.write_text(FAKE, encoding="utf-8")
        program.chmod(0o755)
    (tmp_path / ".runnable").touch()
    return tmp_path


def make_demo(venv: Path, *variables: str) -> subprocess.CompletedProcess:
    command = ["make", "--no-print-directory", "demo", f"VENV={venv}", "UV=", *variables]
    return subprocess.run(command, cwd=ROOT, capture_output=True, encoding="utf-8")


def installer_calls(venv: Path, *variables: str, fails: bool = False) -> list[str]:
    """Run ``make demo``, and return the calls of pip and uv that succeeded, apart from the one that installs uv."""
    calls = venv / "bin" / "calls"
    calls.write_bytes(b"")
    process = make_demo(venv, *variables)
    assert bool(process.returncode) == fails, process.stderr
    return [call for call in calls.read_text("utf-8").splitlines() if " pip " in call and not call.endswith(" uv")]


@needs_make
@pytest.mark.parametrize("change", ["--what-if=requirements.txt", "TORCH=cpu"])
def test_the_installation_prints_its_own_lines_and_logs_the_rest(venv, change):
    process = make_demo(venv, change)
    lines = [line for line in (process.stdout + process.stderr).splitlines() if "train.py" not in line]
    assert lines
    assert all(line.startswith("setup: ") for line in lines)
    assert "pip install" in (venv / "setup.log").read_text("utf-8")


@needs_make
def test_a_failed_installation_prints_its_whole_output_and_starts_no_run(venv):
    process = make_demo(venv, "--what-if=requirements.txt", "FAIL=*-e .")
    assert process.returncode
    assert process.stderr.startswith("Collecting torch\nNo space left\nerror: setup: ")
    assert "train.py" not in process.stdout


@needs_make
def test_a_changed_build_replaces_the_old_one(venv):
    assert installer_calls(venv) == []
    for build in ("cpu", "cu126"):
        dry_run, removal, installation = installer_calls(venv, f"TORCH={build}")
        assert "--dry-run" in dry_run
        assert f"--torch-backend={build} " in dry_run
        assert removal.partition("uninstall --yes ")[2].split() == ["torch", *BUILD]
        assert f"--torch-backend={build} " in installation
        assert "--dry-run" not in installation
        assert installer_calls(venv, f"TORCH={build}") == []
    removal, installation = installer_calls(venv, "TORCH=")
    assert "uninstall" in removal
    assert "--torch-backend" not in installation


@needs_make
def test_the_environment_keeps_its_build(venv):
    installer_calls(venv, "TORCH=cpu")
    assert installer_calls(venv) == []
    [installation] = installer_calls(venv, "--what-if=requirements.txt")
    assert "--torch-backend=cpu " in installation


@needs_make
def test_a_build_that_is_not_found_leaves_the_environment_as_it_is(venv):
    assert installer_calls(venv, "TORCH=cu162", "FAIL=*cu162*", fails=True) == []
    assert installer_calls(venv) == []


@needs_make
def test_a_failed_download_is_repeated(venv):
    assert "uninstall" in installer_calls(venv, "TORCH=cu126", "FAIL=*-e .", fails=True)[-1]
    [installation] = installer_calls(venv)
    assert "--torch-backend=cu126 " in installation


@pytest.fixture
def new_venv(venv, monkeypatch) -> Path:
    """An empty environment on a machine whose driver needs cu126."""
    if sys.platform != "linux":
        pytest.skip("only Linux has a choice of builds")
    (venv / ".runnable").unlink()
    (venv / "nvidia-smi").write_text("#!/bin/sh\necho '550.54.14, 8.6'\n", encoding="utf-8")
    (venv / "nvidia-smi").chmod(0o755)
    monkeypatch.setenv("PATH", str(venv), prepend=":")
    return venv


@needs_make
def test_a_new_environment_gets_its_build_in_every_step_and_keeps_it(new_venv):
    calls = installer_calls(new_venv, "setup")
    assert "[dev]" in calls[-1]
    assert all("--torch-backend=cu126 " in call for call in calls)
    assert installer_calls(new_venv) == []


@needs_make
@pytest.mark.parametrize("failure", ["*install* uv", "*--dry-run*", "*cu126*-e ."])
def test_the_default_build_replaces_a_chosen_one_that_fails(new_venv, failure):
    process = make_demo(new_venv, f"FAIL={failure}")
    assert process.returncode == 0
    assert "choosing PyTorch's cu126 build, because it supports driver 550" in process.stderr
    assert "taking the default build instead" in process.stderr
    *_, removal, installation, _ = (new_venv / "bin" / "calls").read_text("utf-8").splitlines()
    assert "uninstall" in removal
    assert "--torch-backend" not in installation
    assert installer_calls(new_venv) == []


@needs_make
def test_a_build_that_the_user_names_is_never_replaced(new_venv):
    assert installer_calls(new_venv, "TORCH=cpu", "FAIL=*=cpu*", fails=True) == []
    [installation] = installer_calls(new_venv, "TORCH=")
    assert "--torch-backend" not in installation


def test_the_constraints_suit_every_build():
    lines = (ROOT / "requirements.txt").read_text(encoding="utf-8").splitlines()
    pins = {pin.name: pin.specifier for pin in (Requirement(line) for line in lines if not line.startswith("#"))}
    assert [name for name in pins if name.startswith(("cuda", "nvidia"))] == []
    assert not [pin for name in ("torch", "torchvision") for pin in pins[name] if "+" in pin.version]
    assert Version("2.14.1+cu126") in pins["torch"], "later releases have no cu126 build"
    assert "triton" not in pins
