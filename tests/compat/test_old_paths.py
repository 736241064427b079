"""The import paths of earlier releases give today's objects, with a warning that names the new path."""

import pickle
import re
import runpy
import sys
from functools import cache
from importlib import import_module
from pkgutil import resolve_name

import pytest
from composed import parsed
from tiny import ROOT

import tempcons
from tempcons.base.settings.old_names import TARGETS
from tempcons.compat.import_hook import current_module
from tempcons.compat.old_paths import ADAPTED, COMMANDS, MODULES, PACKAGES, RENAMED

pytestmark = [pytest.mark.slow, pytest.mark.filterwarnings("ignore::DeprecationWarning")]
NAMES = [(module, old, new) for module, names in RENAMED.items() for old, new in names.items()]


@cache
def has_file(module: str) -> bool:
    path = ROOT.joinpath(*module.split("."))
    return path.with_suffix(".py").exists() or (path / "__init__.py").exists()


@pytest.fixture(autouse=True)
def old_modules_are_forgotten():
    """Only the first import of a path warns."""
    for name in [name for name in sys.modules if name.startswith("tempcons.") and not has_file(name)]:
        del sys.modules[name]


def warns_of(old: str, new: str):
    return pytest.warns(DeprecationWarning, match=re.escape(f"tempcons.{old} is tempcons.{new} now"))


@pytest.mark.parametrize(("old", "new"), [*PACKAGES.items(), *MODULES.items(), ("sweep.job", "run.sweep.job")])
def test_an_old_path_gives_the_same_module(old, new):
    with warns_of(old, new):
        module = import_module(f"tempcons.{old}")
    assert module is import_module(f"tempcons.{new}")
    assert module.__name__ == f"tempcons.{new}"


@pytest.mark.parametrize("old", [*MODULES, *ADAPTED])
def test_an_old_module_can_be_imported_from_its_old_package_and_hides_no_file(old):
    package, _, name = f"tempcons.{old}".rpartition(".")
    parent = import_module(package)
    vars(parent).pop(name, None)
    module = getattr(__import__(package, fromlist=[name]), name)
    assert module.__file__ == import_module(f"tempcons.{old}").__file__
    assert not any((ROOT / folder / f"{name}.py").exists() for folder in parent.__path__ if "compat" not in folder)


@pytest.mark.parametrize(("module", "old", "new"), NAMES)
def test_an_old_name_gives_the_same_object(module, old, new):
    new = new if "." in new else f"{module}.{new}"
    with warns_of(f"{module}.{old}", new):
        value = getattr(import_module(f"tempcons.{module}"), old)
    assert value is resolve_name(f"tempcons.{new}")


def test_the_warning_points_at_the_users_line():
    with pytest.warns(DeprecationWarning) as caught:
        from tempcons.metrics.ewarp import e_warp, share
    assert e_warp is tempcons.e_warp
    assert callable(share)
    assert len(caught) == 3
    assert {warning.filename for warning in caught} == {__file__}


def test_a_module_that_never_existed_is_not_found():
    with pytest.raises(ModuleNotFoundError, match=r"tempcons\.weights\.nothing"):
        import_module("tempcons.weights.nothing")


def test_a_pickle_finds_its_class():
    """Lightning's checkpoints are pickles, which name a class by the path that it had when they were written."""
    assert pickle.loads(b"ctempcons.results\nGenerated\n.") is resolve_name(
        "tempcons.consistency.edited_video.Rendering"
    )


@pytest.mark.parametrize("is_imported", [False, True])
@pytest.mark.parametrize("name", COMMANDS)
@pytest.mark.filterwarnings("ignore:.*found in sys.modules")
def test_a_subcommand_is_a_module_too(name, is_imported, monkeypatch, capsys):
    if is_imported and name in PACKAGES:
        import_module(f"tempcons.{name}")
    monkeypatch.setattr(sys, "argv", ["python", "--help"])
    with pytest.raises(SystemExit, match="0"):
        runpy.run_module(f"tempcons.{name}", run_name="__main__")
    assert f"usage: tempcons {COMMANDS[name]}" in capsys.readouterr().out


@pytest.mark.parametrize(("old", "new"), TARGETS.items())
def test_both_tables_agree_on_a_bundled_component(old, new):
    assert resolve_name(old) is resolve_name(new)


def test_old_targets_give_the_same_settings():
    targets = {
        "inversion": "tempcons.inversion.methods.Joint",
        "family.flow": "tempcons.weights.flow.pretrained_raft",
        "logger": "tempcons.training.wandb_logger.WandbRunLogger",
    }
    with warns_of("inversion.methods.Joint", "editing.inversion.methods.Joint"):
        config = parsed(*(f"{name}._target_={target}" for name, target in targets.items()))
    assert config == parsed()


def test_our_own_files_name_no_old_path():
    """The warnings are errors in the tests, but not in the processes that tests start, and not in unused files."""
    paths = [path for folder in ("tempcons", "conf", "experiments", "tests") for path in (ROOT / folder).rglob("*")]
    paths = [path for path in paths if path.suffix in (".py", ".yaml") and "compat" not in path.parts]
    paths = [
        path for path in paths if path.suffix == ".py" or "stored" not in path.parts
    ]  # earlier releases wrote these
    for path in (path for path in [*paths, ROOT / "Makefile"] if path.name != "old_names.py"):
        for name in re.findall(r"(?<![\w/.{])tempcons\.([\w.]+\w)", path.read_text(encoding="utf-8")):
            assert not current_module(name), f"{path} names tempcons.{name}"
