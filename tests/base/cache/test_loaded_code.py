"""A hash belongs to the code that a process has loaded. Each case runs in processes of its own, without PyTorch."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

OWN = """from helper import SCALE

def make(folder):
    import late
    return {"value": SCALE * late.N}
"""
FILES = {
    "lab/own.py": OWN,
    "lab/late.py": "N = 1\n",
    "other/helper.py": '"""A docstring."""\nSCALE = 2\n',
}
START = """
import importlib, os, pathlib, sys

def key(target="own.make"):
    from tempcons.base.cache.code_hash import hash_target
    print(hash_target(target))

def value():
    from tempcons.base.cache import Cache
    print(Cache.info(Cache(pathlib.Path("cache")).get("stage", {}, sys.modules["own"].make))["value"])

def edit(name, old, new, seconds=2):
    path = pathlib.Path(name)
    before, text = path.stat(), path.read_text()
    assert old in text
    path.write_text(text.replace(old, new))
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns + seconds * 10**9))  # with 0, a .pyc looks valid
"""
SCALE_3 = "edit('other/helper.py', '2', '3')"


@pytest.fixture
def run(tmp_path):
    """Run lines in a new process, and return the words that it prints."""
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text, encoding="utf-8")
    variables = {name: text for name, text in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
    folders = [str(tmp_path / "lab"), str(tmp_path / "other"), variables["PYTHONPATH"]]
    variables["PYTHONPATH"] = os.pathsep.join(folders)

    def run(*lines: str, script: Path | None = None) -> list[str]:
        command = [sys.executable, *([str(script)] if script else ["-c", "\n".join([START, *lines])])]
        ended = subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, text=True)
        assert ended.returncode == 0, ended.stderr
        return ended.stdout.split()

    return run


def test_unchanged_code_has_one_hash_before_and_after_its_import_in_every_process(run):
    keys = run("key()", "assert 'own' not in sys.modules", "import own", "key()")
    run("edit('other/helper.py', 'A docstring.\"\"\"', 'Another one.\"\"\"  # and a comment')")
    keys += run("import own", "key()")
    assert len(keys) == 3
    assert len(set(keys)) == 1


@pytest.mark.parametrize("imports", ["tempcons, own", "own"])
def test_the_result_of_stale_bytecode_is_not_shared(run, tmp_path, imports):
    run("import own", "edit('other/helper.py', '2', '3', seconds=0)")
    assert run(f"import {imports}", "value()") == ["2"]
    shutil.rmtree(tmp_path / "other" / "__pycache__")
    assert run(f"import {imports}", "value()") == ["3"]


@pytest.mark.parametrize("imports", ["tempcons, own", "own"])
def test_a_module_that_is_edited_after_its_import_stores_nothing_under_the_new_key(run, imports):
    assert run(f"import {imports}", SCALE_3, "value()") == ["2"]
    assert run("import tempcons, own", "value()") == ["3"]


def test_code_that_is_edited_during_a_process_has_a_hash_that_no_other_process_has(run):
    keys = run("key()", "import own", SCALE_3, "key()") + run("key()")
    assert len(set(keys)) == 3


def test_each_step_of_a_reload_gives_its_own_result(run):
    reloads = [f"importlib.reload(sys.modules['{name}']); value()" for name in ("helper", "own")]
    assert run("import tempcons, own", "value()", SCALE_3, *reloads) == ["2", "2", "3"]  # own.SCALE is a copy
    assert run("import own", "value()") == ["3"]


def test_reloaded_code_shares_nothing_but_reuses_its_own_results(run):
    first, again = run("import tempcons, own, helper", SCALE_3, "importlib.reload(helper)", "key()", "key()")
    assert first == again
    assert [first] != run("key()")


def test_a_file_that_is_edited_and_imported_during_a_stage_leaves_no_result_under_the_old_key(run, tmp_path):
    (tmp_path / "other/helper.py").write_text("SCALE = 2\nduring = lambda: None", encoding="utf-8")
    own = OWN.replace("    import late", "    import helper\n    helper.during()\n    import late")
    (tmp_path / "lab/own.py").write_text(own, encoding="utf-8")
    change = "helper.during = lambda: edit('lab/late.py', '1', '5')"
    assert run("import tempcons, own, helper", change, "value()") == ["10"]
    run("edit('lab/late.py', '5', '1')")
    assert run("import tempcons, own", "value()") == ["2"]


def test_a_folder_that_the_module_adds_to_the_path_counts(run, tmp_path):
    (tmp_path / "other").rename(tmp_path / "library")
    (tmp_path / "lab/own.py").write_text("import sys\nsys.path.append('library')\nimport helper", encoding="utf-8")
    before, after = run("key()", "import own", "key()")
    assert before == after
    assert [before] != run(SCALE_3.replace("other", "library"), "key()")


def test_a_script_counts_with_its_imports(run, tmp_path):
    script = tmp_path / "script.py"
    script.write_text(f"{START}\nimport helper\nkey('__main__.Own')", encoding="utf-8")
    first = run(script=script)
    assert run(script=script) == first
    (tmp_path / "other/helper.py").write_text("SCALE = 30", encoding="utf-8")
    assert run(script=script) != first


def test_an_installed_package_that_is_upgraded_after_its_import_is_not_shared(run, tmp_path):
    (tmp_path / "site-packages/tool").mkdir(parents=True)
    (tmp_path / "site-packages/tool/__init__.py").write_text("N = 1", encoding="utf-8")
    start = "import tempcons, time; sys.path.append('site-packages')"
    upgrade = "time.sleep(0.05); pathlib.Path('site-packages/tool/__init__.py').write_text('N = 22')"
    before, imported, upgraded = run(start, "key('tool.T')", "import tool", "key('tool.T')", upgrade, "key('tool.T')")
    assert before == imported != upgraded
    assert [upgraded] != run(start, "key('tool.T')")
