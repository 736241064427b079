"""What W&B receives from whole runs of small random networks, read back from its offline files."""

import json
import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import pandas as pd
import pytest
from command_line import train
from tiny_assets import random_weights
from tiny_family import face_clip
from wandb_files import read_run

from tempcons.run.sweep import dashboard
from tempcons.run.sweep.plot import CURVES, plot_training
from tempcons.run.sweep.results import describe_job, read_curves, read_jobs, read_metrics

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def quick(tmp_path_factory) -> Iterator[list[str]]:
    folder = tmp_path_factory.mktemp("logged")
    clip, points = face_clip(folder, 4)
    with random_weights(folder / "weights"):
        yield [
            *(f"clip.path={clip}", f"align.landmarks_path={points}", f"output.cache={folder}/cache", "edit=smile"),
            *("phase=both", "inversion=encoder", "trainer=cpu", "phase1.steps=4", "phase2.steps=6"),
            *("phase1.epochs=2", "phase2.epochs=1", "flow=dis"),
        ]


def metrics_of(folder: Path) -> dict:
    return json.loads((folder / "metrics.json").read_bytes())


@pytest.mark.journey
def test_a_sweep_logs_all_that_the_dashboard_plots(quick, tmp_path, capsys):
    settings = [*quick, "min_sharpness=0"]  # the guard would add points
    ended = train(["-m", "lambda_r=50,200", "alpha=0.04,0.12", "sweep.name=s", *settings], capsys, tmp_path)
    assert ended.code == 0, ended.err
    sweep, first_phase = tmp_path / "outputs" / "sweeps" / "s", {}
    jobs = read_jobs(sweep)
    assert len(jobs) == 4
    for name, job in jobs.iterrows():
        run = read_run(sweep / name)
        metrics = metrics_of(sweep / name)
        assert (run.info.display_name, run.info.run_group) == (f"lambda_r={job.lambda_r},alpha={job.alpha}", "s")
        for stage in ("direct", "phase1", "phase2", "moved"):
            assert run.summary[f"{stage}/e_warp"] == metrics[stage]["e_warp"]
        before, after = metrics["direct"]["e_warp"], metrics["moved"]["e_warp"]
        assert run.summary["e_warp"] == after
        assert run.summary["e_warp_reduction"] == pytest.approx(100 * (before - after) / before)
        assert run.summary["lpips"] == run.summary["distance"] == metrics["moved"]["distance"] > 0
        assert run.summary["drift"] == metrics["phase2"]["drift"] > 0

        history = pd.DataFrame(run.history)
        assert history.dropna(subset="train/loss").step.tolist() == list(range(14))
        estimates = history.dropna(subset=["estimate/e_warp", "estimate/lpips"])
        assert estimates.groupby("train/phase").step.agg(list).to_dict() == {1: [0, 4, 8], 2: [8, 10, 12, 14, 15, 16]}
        assert estimates["estimate/lpips"].iloc[0] == pytest.approx(0, abs=1e-5), "before the first step"
        curve = history[history["train/phase"] == 1][["step", *CURVES]].reset_index(drop=True)
        assert curve.equals(first_phase.setdefault(job.alpha, curve)), "the second job has phase 1 from the cache"

        bars = [key for keys in dashboard.BARS.values() for key in keys]
        assert {*dashboard.METRICS, *dashboard.COSTS, *bars} - set(run.summary) == {"blinks", "lip_motion"}
        assert metrics["phase2"]["blinks"] is None, "nobody blinks in this clip"
        assert metrics["phase2"]["lip_motion"] is None, "and nobody speaks"
        assert set(dashboard.SETTINGS) <= set(run.config)
        assert {*CURVES, *dashboard.MEDIA, "phase1-epoch", "phase1-e_warp", "phase2-lpips"} <= set(history)

    settings = {name: describe_job(job) for name, job in jobs.iterrows()}
    figure = plot_training(read_curves(sweep, jobs), read_metrics(sweep), settings)
    assert [len(axes.lines) for axes in figure.axes] == [4, 4, 8, 8, 8, 8, 8]
    html = (sweep / "report.html").read_text(encoding="utf-8")
    assert html.count("<picture>") == 3
    assert ">lpips<" in html
    assert ">distance<" not in html


def test_the_last_line_after_the_crops_makes_the_whole_video(quick, tmp_path, capsys):
    ended = train([*quick, "metrics.controls=true", "metrics.gradients=true"], capsys, tmp_path)
    assert "gradient of phase1: photo " in ended.out
    assert "gradient of phase2: photo " in ended.out
    command = ended.out.splitlines()[-1].partition("python train.py ")[2]
    assert train(shlex.split(command), capsys, tmp_path).code == 0
    folder = tmp_path / "outputs" / "latest"
    run = read_run(folder)
    metrics = metrics_of(folder)
    assert [run.summary[key] for key in dashboard.DELIVERED] == [
        row["e_warp"] for row in metrics["full_frames"].values()
    ]
    assert run.summary["smoothed_codes/e_warp"] == metrics["controls"]["smoothed_codes"]["e_warp"]
    assert (folder / "full.mp4").exists()
    assert "full" in run.history[-1]


def test_a_styles_curves_and_last_screen_show_the_result_after_the_motion_step(quick, tmp_path, capsys):
    settings = ["edit=nada_zombie", "phase1.steps=1", "phase2.steps=2", "min_sharpness=0"]
    second_flow = "family.second_flow={_target_:tempcons.FarnebackFlow}"
    ended = train([*quick, *settings, second_flow], capsys, tmp_path)
    folder = tmp_path / "outputs" / "latest"
    *_, moved, last = pd.read_csv(folder / "curves.csv").to_dict("records")
    summary = read_run(folder).summary
    assert moved["val/after_refit"] == last["val/table"] == 1
    for name in ("e_warp", "e_warp_lai2018", "lpips", "sharpness"):  # this clip is so short that all pairs are sampled
        assert [moved[f"val/{name}"], last[f"val/{name}"]] == pytest.approx(2 * [summary[name]], rel=1e-4)
    assert metrics_of(folder)["moved"]["second_flow"], "the table must not reuse the validation, which lacks this flow"
    shown = dict(re.findall(r"^(\w.*?)  +(\d+\.\d\d)  ", ended.out, re.MULTILINE))
    videos = ("source_alone", "direct", "phase1", "phase2", "warp_alone", "moved")
    errors = {video: summary[f"{video}/e_warp"] for video in videos}
    assert list(shown.values()) == [f"{1e4 * error:.2f}" for error in errors.values()]
    assert "direct edit (inversion: encoder)" in shown
    gains = [100 * (1 - errors["phase2"] / errors["direct"]), 100 * (1 - errors["moved"] / errors["warp_alone"])]
    assert [summary[f"{name}_motion/e_warp_reduction"] for name in ("before", "with")] == pytest.approx(gains)
    [(verb, percent)] = re.findall(r"(\w+) E_warp by (\d+)%", ended.out)
    assert (verb, int(percent)) == ("lower" if gains[1] > 0 else "raise", abs(round(gains[1])))
    html = (folder / "report.html").read_text(encoding="utf-8")
    assert "with the motion step on both sides" in html
    assert html.count('aria-label="val/') == 4


def test_the_log_and_the_manifest_name_what_ran_on_reference_frames(quick, tmp_path, capsys):
    settings = ["edit=surprised", "phase=full", "inversion=pti", "inversion.pivotal.steps=8", "phase2.steps=1"]
    ended = train([*quick, *settings, "trainer.precision=32-true"], capsys, tmp_path)
    assert ended.code == 0, ended.err
    folder = tmp_path / "outputs" / "latest"
    used = json.loads((folder / "manifest.json").read_bytes())["settings"]["used"]
    assert used == {"inversion": "pti", "precision": "32-true", "mapper_init": "solved", "residual_motion": False}
    assert read_run(folder).config["used"] == used


def test_the_papers_whole_method_runs_on_the_default_family(quick, tmp_path, capsys):
    method = ["inversion=pti", "recipe=paper", "stitch=paper", "phase=full", "clip.num_frames=2"]
    without_steps = [setting for setting in quick if ".steps=" not in setting]
    ended = train([*without_steps, *method, "inversion.pivotal.steps=16", "stitch.tuning.steps=1"], capsys, tmp_path)
    assert ended.code == 0, ended.err
    assert "direct edit (inversion: pti)" in ended.out
    manifest = json.loads((tmp_path / "outputs" / "latest" / "manifest.json").read_bytes())
    assert {"invert", "phase1", "phase2", "stitch_tuning"} <= {step["step"] for step in manifest["steps"]}


def test_variables_of_wandb_apply_unless_a_setting_is_given(quick, tmp_path, capsys, monkeypatch):
    for name, value in {"PROJECT": "p", "ENTITY": "e", "NAME": "n", "RUN_GROUP": "g", "MODE": "disabled"}.items():
        monkeypatch.setenv(f"WANDB_{name}", value)
    latest, settings = tmp_path / "outputs" / "latest", [*quick, "phase=direct"]
    assert train(settings, capsys, tmp_path).code == 0
    assert not (latest / "wandb").exists()
    for given, expected in (([], "peng"), (["logger.project=P", "logger.name=N"], "PeNg")):
        train([*settings, "logger.wandb=offline", "--lambda_r=7", "--anchor=None", *given], capsys, tmp_path)
        run = read_run(latest)
        assert run.info.project + run.info.entity + run.info.display_name + run.info.run_group == expected
        assert (run.config["lambda_r"], run.config["anchor"]) == (7, None)
