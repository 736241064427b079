"""Both passes of the study, with small random networks on three frames of the demo clip."""

import shutil

import pandas as pd
import pytest
from command_line import train
from tiny_assets import random_weights

from experiments.paper import study
from experiments.table import Options
from tempcons.networks.weights.registry import require_file

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("without_plots")]

CLIP = "lively"
SHORT = "debug=default clip.num_frames=3 phase1.steps=1 phase2.steps=1"
SHORT_RIVALS = "compare.phase1.epochs=1 compare.phase2.epochs=1 baselines.dvp.epochs=1 baselines.dvp.width=2"


def measure(name, folder, capsys):
    """Run a job of the study with few steps, and return its raw rows."""
    [job] = (job for job in study.TABLE.jobs(Options(folder, folder / "cache")) if job.name == name)
    for _, *arguments in job.commands(folder / name):
        settings = f"{SHORT} {SHORT_RIVALS}" if f"experiment={study.NAME}" in arguments else SHORT
        ended = train([*arguments, *settings.split()], capsys, folder)
        assert ended.code == 0, ended.out + ended.err
    return pd.DataFrame(job.read(folder / name))


def test_the_second_pass_adds_the_rivals_and_takes_our_trainings_from_the_first(tmp_path, capsys):
    shutil.copy(require_file("demo-clip"), tmp_path / f"{CLIP}.mp4")
    with random_weights(tmp_path / "weights"):
        first = measure(CLIP, tmp_path, capsys)
        trained = set(tmp_path.glob("cache/phase2/*/"))
        second = measure(CLIP + study.RIVALS, tmp_path, capsys)

    assert len(trained) == 1
    assert len(set(tmp_path.glob("cache/phase2/*/")) - trained) == 2, "the paper's recipe and its pipeline"
    assert set(second.method) - set(first.method) == {"dvp", "recipe_paper", *study.PAPER_STAGES.values()}
    titles = [line.split(" | ")[0].removeprefix("| ") for line in study.headline(second).splitlines()[2:]]
    assert titles == list(study.IN_README.values())
