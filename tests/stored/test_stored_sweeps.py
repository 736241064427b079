"""The runs and sweeps of earlier releases keep their tables, and can be repeated."""

import io
import json
import os
import re
import shutil
from pathlib import Path

import pandas as pd
import pytest
from sweeps import plain

import tempcons
from tempcons.commands.sweep import main
from tempcons.consistency.stage_names import CONTROLS
from tempcons.run.saved.repeat import repeat_arguments
from tempcons.run.sweep.titles import titles_of

STORED = Path(__file__).parent
SWEEPS = ["20c94c1/sweep", "66624ae/sweep"]


def expected_tables() -> dict[tuple[str, str], str]:
    """Return the tables that release 66624ae printed, by sample and command."""
    tables = {}
    for sample in [*SWEEPS, "20c94c1/run"]:
        text = (STORED / f"{sample}_tables.txt").read_text(encoding="utf-8")
        for section in text.split("$ ")[1:]:
            command, _, table = section.partition("\n")
            tables[sample, command] = table
    return tables


TABLES = expected_tables()


def copy_of(sample: str, folder: Path, reverse_times: bool = False) -> Path:
    """Copy a sample. Git keeps no times of files, so they get the order of their names, or the opposite one."""
    copy = shutil.copytree(STORED / sample, folder / Path(sample).name)
    for index, path in enumerate(sorted(copy.rglob("*"), reverse=reverse_times)):
        os.utime(path, (1e9 + index, 1e9 + index))
    return copy


def rows_of(text: str) -> list[list[str]]:
    """Return the words in each row of Markdown tables, without the notes around them; or in each line of plain text.

    Methods get the names that they have today.
    """
    titles = titles_of(["direct", "phase1", "phase2", *CONTROLS])
    lines = re.sub(r"(?<=\| )\w+(?= +\|)", lambda key: titles.get(key[0], key[0]), plain(text)).strip().splitlines()
    rows = [line for line in lines if line.startswith("| ")]
    return [row.split() for row in rows or lines]


@pytest.mark.parametrize("reverse_times", [False, True])
@pytest.mark.parametrize(("sample", "command"), TABLES)
def test_a_command_prints_the_same_table(sample, command, reverse_times, tmp_path, capsys):
    name, *options = command.split()
    main([name, str(copy_of(sample, tmp_path, reverse_times)), *options])
    assert rows_of(capsys.readouterr().out) == rows_of(TABLES[sample, command])


@pytest.mark.parametrize(("sample", "stage"), [("20c94c1/sweep", "phase2"), ("66624ae/sweep", "moved")])
def test_programs_get_the_figures_of_each_job_at_full_precision(sample, stage, tmp_path, capsys):
    folder = copy_of(sample, tmp_path)
    stored = {path.parent.name: json.loads(path.read_bytes())[stage] for path in folder.glob("*/metrics.json")}
    assert len(stored) == 4
    main(["table", str(folder), "--format", "csv"])
    printed = pd.read_csv(io.StringIO(capsys.readouterr().out), index_col="job")
    for jobs in (printed, tempcons.read_jobs(folder, metrics=True)):
        for metric in ("e_warp", "e_warp_lai2018", "sharpness", "motion"):
            expected = {job: metrics[metric] for job, metrics in stored.items()}
            assert jobs[metric].to_dict() == pytest.approx(expected, rel=1e-9)


@pytest.mark.usefixtures("without_plots")
@pytest.mark.parametrize(("sample", "figure"), [("20c94c1/sweep", "0.228e-4"), ("66624ae/sweep", "(6.93 ± 2.44)e-4")])
def test_a_report_is_written(sample, figure, tmp_path):
    folder = copy_of(sample, tmp_path)
    main(["report", str(folder)])
    assert figure in (folder / "report.html").read_text(encoding="utf-8")


@pytest.mark.parametrize(
    ("run", "clip", "alpha", "lambda_r"),
    [
        ("20c94c1/run", "a.mp4", 0.04, 50),
        ("20c94c1/sweep/b238b23a8e3e5d3f", "a.mp4", 0.12, 200),
        ("66624ae/sweep/5d6e0f4a785928ff", "b.mp4", 0.01, 20),
    ],
)
def test_a_run_is_repeated_with_its_settings(run, clip, alpha, lambda_r):
    config = tempcons.compose(*repeat_arguments(STORED / run, []))
    assert Path(config.clip.path).name == clip
    assert config.edit.name == "smile"
    assert (config.recipe.alpha, config.recipe.lambda_r) == (alpha, lambda_r)
