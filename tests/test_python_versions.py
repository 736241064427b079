"""Pythons that are newer, too old or broken: Hydra's parser, and what ``make`` does before it installs."""

import argparse
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tempcons.__main__ import main
from tempcons.base.settings.hydra_internals import lazy_help_allowed

ROOT = Path(__file__).parent.parent
needs_make = pytest.mark.skipif(not shutil.which("make"), reason="make isn't installed")
TOO_OLD = "sys.version_info = (3, 13, 2)"


def test_the_command_starts_although_argparse_validates_help_texts(monkeypatch, capsys):
    monkeypatch.setattr(sys, "argv", ["tempcons", "--hydra-help"])
    with pytest.raises(SystemExit) as stop:
        main()
    assert stop.value.code == 0
    assert "--shell-completion" in capsys.readouterr().out
    with pytest.raises(ValueError, match="badly formed"):  # other parsers keep the check
        argparse.ArgumentParser().add_argument("--other", help=object())  # type: ignore[arg-type]


def test_the_check_stays_off_until_the_last_of_two_threads_has_left():
    first = lazy_help_allowed()
    second = lazy_help_allowed()
    first.__enter__()
    second.__enter__()
    first.__exit__(None, None, None)
    assert "_check_help" in vars(argparse.ArgumentParser)
    second.__exit__(None, None, None)
    assert "_check_help" not in vars(argparse.ArgumentParser)


def fake_python(path: Path, prelude: str = "") -> Path:
    """A Python that runs ``-c`` code after a prelude, and only prints its ``-m`` commands."""
    code = shlex.quote(f"import sys; sys.modules.update(pip=sys, ensurepip=sys); {prelude}\nexec(sys.argv[1])")
    cases = f'-c) exec "{sys.executable}" -S -c {code} "$2";; -m) echo "ran $*";; *) echo Python 3.13.2;;'
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\ncase $1 in {cases} esac\n", encoding="utf-8")
    path.chmod(0o755)
    return path


def make_setup(python: Path, venv: Path) -> subprocess.CompletedProcess:
    command = ["make", "setup", f"PYTHON={python}", f"VENV={venv}", "UV=", "TORCH="]
    return subprocess.run(command, cwd=ROOT, capture_output=True, encoding="utf-8")


@needs_make
@pytest.mark.parametrize(
    ("prelude", "message"),
    [
        (TOO_OLD, "is Python 3.13.2; install Python {version}"),
        ("sys.version_info = (3, 15, 0)", "install Python {version}"),
        (None, "is missing; install Python {version}"),
        ("sys.modules['ensurepip'] = None", "apt install python3-venv"),
    ],
)
def test_make_says_what_to_install(tmp_path, prelude, message):
    python = tmp_path / "python" if prelude is None else fake_python(tmp_path / "python", prelude)
    version = (ROOT / ".python-version").read_text(encoding="utf-8").strip()
    process = make_setup(python, tmp_path / "venv")
    assert process.returncode
    assert message.format(version=version) in process.stderr
    assert "ran" not in process.stdout.split()


@needs_make
@pytest.mark.parametrize(("prelude", "is_kept"), [("", True), (TOO_OLD, False), ("sys.modules['pip'] = None", False)])
def test_make_replaces_an_environment_that_is_too_old_or_broken(tmp_path, prelude, is_kept):
    venv = fake_python(tmp_path / "venv" / "bin" / "python", prelude).parent.parent
    for name in ("pyvenv.cfg", ".runnable", ".installed"):
        (venv / name).touch()
    process = make_setup(fake_python(tmp_path / "python"), venv)
    assert process.returncode == 0
    assert ["ran -m venv --clear" in process.stdout, (venv / "setup.log").exists()] == [not is_kept] * 2


@needs_make
def test_make_does_not_clear_a_folder_that_is_not_a_venv(tmp_path):
    process = make_setup(fake_python(tmp_path / "python"), tmp_path)
    assert process.returncode
    assert "is not a virtual environment" in process.stderr
    assert "--clear" not in process.stdout


@needs_make
def test_the_demo_installs_no_tools_and_can_take_the_cpu_build(tmp_path):
    command = ["make", "--dry-run", "demo", f"VENV={tmp_path}/venv", "UV=", "TORCH=cpu"]
    steps = subprocess.check_output(command, cwd=ROOT, encoding="utf-8")
    assert "--torch-backend=cpu" in steps
    assert "[dev]" not in steps
    assert "train.py" in steps
