"""The manual's commands for Tables 1 to 3, on two short clips and small networks in the official layouts."""

import csv
import json
import re
import shlex
from collections.abc import Iterator
from contextlib import chdir
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
from command_line import Ended, train
from pretend_gpu import a_gpu
from shared_work import share_families
from tiny import ROOT
from tiny_assets import random_weights
from tiny_family import face_frames
from tiny_official import write_weights
from videos import encode

from tempcons.networks.weights import registry
from tempcons.run.sweep.tables import PAPER

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("without_plots")]

PAGE = (ROOT / "docs" / "gpus.md").read_text(encoding="utf-8")
# Only sizes and lengths differ from the real run. The loggers and the data loaders' workers have tests of their own.
SMALL = """
    align.landmarks_path=${clip.path}.npy family.flow.size=32 family.flow.updates=1 phase1.epochs=1 phase2.epochs=1
    ++budget.inversion.pivotal_steps=16 logger.wandb=disabled trainer.workers=0 trainer.precision=32-true
""".split()  # noqa: SIM905
SMALL_DVP = ["baselines.dvp.epochs=1", "baselines.dvp.width=2"]
CLIPS = {"1": "b.mp4", "2": "a.mp4,b.mp4", "3": "b.mp4"}  # one table shows the standard error over clips
# The simulated GPU and RAFT are slow, so only one job of each kind has them. It must reuse no CPU's stage.
ON_CPU = ["trainer=cpu", "flow=dis"]
ON_GPU = ["clip.path=b.mp4", "output.cache=gpu_cache"]


@pytest.fixture(scope="module")
def folder(tmp_path_factory) -> Iterator[Path]:
    folder = tmp_path_factory.mktemp("reproduction")
    frames, points = face_frames(4)
    for name, shown in {"a.mp4": [0, 1, 2], "b.mp4": [3, 2]}.items():
        encode(folder / name, frames[shown])
        np.save(folder / f"{name}.npy", points[shown])
    with random_weights(folder / "weights") as downloads, pytest.MonkeyPatch.context() as patch, chdir(folder):
        write_weights(downloads)
        share_families(patch)
        yield folder


def printed(pattern: str) -> list[str]:
    """Return the arguments of the manual's command that has this pattern."""
    [arguments] = re.findall(rf"^(?:python train\.py|tempcons) (.*{pattern}.*)$", PAGE, re.MULTILINE)
    return shlex.split(arguments)


def sweep_of_table(number: str) -> list[str]:
    baseline = [] if number == "3" else SMALL_DVP
    return [*printed(f"-m .*table{number},ravdess"), *SMALL, *baseline]


def run(arguments: list[str], folder: Path, capsys) -> Ended:
    ended = train(arguments, capsys, folder)
    assert ended.code == 0, ended.out + ended.err
    return ended


def test_the_three_tables(folder, capsys):
    sweeps = {
        number: run([*sweep_of_table(number), *ON_CPU, f"clip.path={clips}"], folder, capsys)
        for number, clips in CLIPS.items()
    }
    reason = "left out 2 jobs: styleclip-beard has no public weights"
    assert reason in sweeps["2"].err
    assert "8 done, 2 skipped" in sweeps["2"].err
    assert (
        "latent_transformer is left out, as it has no public weights for edit=angry"
        in sweeps["2"].out + sweeps["2"].err
    )

    for number in "123":
        command = printed(f"sweep paper .* --table {number}")
        shown = run(command, folder, capsys)
        assert "e_warp (paper)" in shown.out
        assert (reason in shown.err) == (number == "2")
        assert re.search(f"table ?{number}", shown.out.splitlines()[0]), "the first line names a command for this table"
        table = pd.DataFrame(csv.DictReader(run([*command, "--format=csv"], folder, capsys).out.splitlines()))
        table = table[table["e_warp (paper)"] != ""]
        paper = PAPER[(PAPER.table == number) & (PAPER.row != "beard")]
        assert sorted(zip(table.iloc[:, 0], table.method, strict=True)) == sorted(
            zip(paper.row, paper.method, strict=True)
        )
        assert np.isfinite(table[["e_warp", "e_warp_2", "lpips"]].astype(float)).all(axis=None)
        if number == "2":
            assert np.isfinite(table.e_warp_sem.astype(float)).all()

    curves = [pd.read_csv(path) for path in folder.glob("outputs/sweeps/ravdess/*/curves.csv")]
    assert sum(curve["val/e_warp"].notna().any() for curve in curves if "val/e_warp" in curve) == 5 + 8 + 6


@pytest.mark.gpu
@pytest.mark.parametrize(("number", "job"), [("1", "edit=nada_elf"), ("3", "edit=surprised phase=generator")])
def test_a_job_of_each_kind_runs_on_a_gpu(folder, capsys, number, job):
    """The next test has that of Table 2."""
    with a_gpu():
        ended = run([*sweep_of_table(number), *job.split(), *ON_GPU, f"sweep.name=gpu{number}"], folder, capsys)
    assert "device: cuda" in ended.out
    assert "1 done" in ended.err


@pytest.mark.gpu
def test_a_users_beard_mapper_and_the_literal_recipe_complete_a_row(folder, capsys):
    beard = registry.entry("styleclip-beard").path
    arguments = "edit=beard recipe=paper_literal phase=full stitch.tuning.steps=1 sweep.name=beard"
    arguments = [*sweep_of_table("2"), *arguments.split(), *ON_GPU]
    with a_gpu():
        assert train(arguments, capsys, folder).code == 1, "a sweep that skips all of its jobs has failed"
    run(["weights", "fetch", f"styleclip-beard={registry.entry('styleclip-angry').path}"], folder, capsys)
    try:
        with a_gpu():
            run(arguments, folder, capsys)
    finally:
        beard.unlink()
    assert re.search(
        r"beard +\| latent transformer .*0\.0064",
        run(["sweep", "paper", "outputs/sweeps/beard", "--table=2"], folder, capsys).out,
    )
    [manifest] = folder.glob("outputs/sweeps/beard/*/manifest.json")
    assert "stitch_tuning" in [step["step"] for step in json.loads(manifest.read_bytes())["steps"]]


@pytest.mark.parametrize(("number", "needed"), [("1", "nada-zombie"), ("2", "latent-transformer-eyeglasses")])
def test_the_weights_of_a_whole_table_are_fetched(folder, capsys, monkeypatch, number, needed):
    fetched = []
    monkeypatch.setattr("tempcons.commands.weights.fetch", fetched.extend)
    ended = run(printed(f"fetch --for .*table{number}"), folder, capsys)
    assert needed in fetched
    assert all(registry.entry(name).sources for name in fetched)
    assert ("left out edit=beard" in ended.err) == (number == "2")
