"""The command that measures the docs' figures: it resumes, names its commit, and writes only its own blocks."""

import json
import subprocess

import pytest
from experiments.figures.tables import crop_means, markdown

from experiments.benchmarks.quality import PAIRS, read_pairs
from experiments.figures import plan
from experiments.figures.measure import once, run_python
from experiments.figures.pages import fill_pages, measured_commit
from tempcons.errors import InputError

PAGE = "before\n<!-- figures: speed -->\n{}\n<!-- end -->\nafter\n"


def test_only_failed_jobs_are_repeated(tmp_path):
    with pytest.raises(InputError, match=r"log\.txt"):
        once(run_python, ["-c", "exit(1)"], tmp_path)
    for text in ("first", "second"):
        once(run_python, ["-c", f"print('{text}')"], tmp_path)
    assert (tmp_path / "log.txt").read_text() == "first\n"


def test_a_block_is_replaced_unless_a_figure_has_none(tmp_path):
    page = tmp_path / "page.md"
    page.write_text(PAGE.format("old\ntable"))
    fill_pages([page], {"speed": "new"})
    with pytest.raises(InputError, match="memory"):
        fill_pages([page], {"speed": "newer", "memory": "1"})
    assert page.read_text() == PAGE.format("new")


def test_the_commit_is_the_last_that_changed_the_code(tmp_path):
    def git(*arguments):
        author = "-c", "user.name=test", "-c", "user.email=test@example.org"
        return subprocess.check_output(["git", *author, *arguments], cwd=tmp_path, text=True).strip()

    git("init")
    for name in ("train.py", "README.md"):
        (tmp_path / name).touch()
        git("add", name)
        git("commit", "-m", name)
    assert measured_commit(tmp_path) == git("rev-parse", "--short", "HEAD~")
    (tmp_path / "train.py").write_text("changed")
    with pytest.raises(InputError, match="commit it"):
        measured_commit(tmp_path)


def test_a_mean_change_is_the_mean_of_the_runs_changes(tmp_path):
    for name, direct, result in (("a", 1.0, 0.9), ("b", 10.0, 5.0)):
        (tmp_path / name).mkdir()
        metrics = {"direct": {"e_warp": direct}, "phase2": {"e_warp": result, "second_flow": {}}}
        (tmp_path / name / "metrics.json").write_text(json.dumps(metrics))
    assert crop_means(tmp_path.iterdir()).to_dict() == pytest.approx({"e_warp": 2.95, "direct": 5.5, "change": -0.3})


def test_missing_values_are_dashes():
    table = markdown("clip", {"a": {"x": 1.234, "y": None}, "b": {"y": 7}})
    assert table.splitlines()[2:] == ["| a | 1.23 | - |", "| b | - | 7 |"]


def test_the_benchmark_has_all_held_out_clips():
    assert set(plan.HELD_OUT) <= {name.partition("-")[0] for name in read_pairs(PAIRS)}
