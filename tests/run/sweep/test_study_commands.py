"""Commands on sets of clips and on finished runs. A stand-in replaces the pipeline."""

import shlex
from pathlib import Path

import pytest
import yaml
from command_line import train
from lab import write
from sweep_app import write_results

import tempcons
from tempcons.base.cache import write_json

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("without_plots")]

CLIPS = ["my clips/take1.mp4", "my clips/Zoé's, take\u202f[2].mp4"]


@pytest.fixture
def ran(tmp_path, monkeypatch):
    """The settings of each run, in a working directory that has the clips."""
    configs = []

    def pipeline(config, folder):
        configs.append(config)
        Path(config.output.cache).mkdir(parents=True, exist_ok=True)
        folder.mkdir(parents=True, exist_ok=True)
        metrics = write_results(folder, config.recipe.lambda_r, config.recipe.alpha)
        write_json(folder / "manifest.json", {"settings": config.composed | {"used": {"inversion": "joint"}}})
        return metrics

    experiments = {
        "grid": {"hydra": {"sweeper": {"params": {"clip.path": CLIPS, "alpha": [0.1], "edit": ["smile"]}}}},
        "pattern": {"hydra": {"sweeper": {"params": {"clip.path": "glob(my clips/*.mp4)"}}}},
        "plain": {"clip": {"path": CLIPS}},
    }
    write(tmp_path, {f"own/experiment/{name}.yaml": yaml.safe_dump(values) for name, values in experiments.items()})
    write(tmp_path, {clip: clip for clip in CLIPS} | {"clips.txt": "\n".join([*CLIPS, f"./{CLIPS[0]}"])})
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("tempcons.run.pipeline.run_pipeline", pipeline)
    return configs


@pytest.fixture
def command(ran, capsys):
    def run(line, code=0, folder="."):
        Path(folder).mkdir(exist_ok=True)
        ended = train(shlex.split(line), capsys, Path(folder).absolute())
        assert ended.code == code, ended.err
        return ended

    return run


@pytest.mark.parametrize(
    "clips",
    [
        pytest.param("'clip.path=my clips'", marks=pytest.mark.journey),
        "'clip.path=my clips/*.mp4'",
        "'clip.path=glob(my clips/*.mp4)'",
        "clip.path=clips.txt",
        *(f"--config-dir own experiment={name}" for name in ("grid", "pattern", "plain")),
    ],
)
def test_a_set_needs_a_sweep_and_the_message_has_its_command(command, ran, clips):
    [error] = command(f"{clips} sweep.name=s", code=1).err.splitlines()
    assert error.endswith(f" -m {clips} sweep.name=s")
    command(error[error.index("-m ") :])
    assert [config.clip.path for config in ran] == CLIPS
    assert list(tempcons.read_jobs("outputs/sweeps/s", metrics=True)["clip.path"]) == CLIPS


@pytest.mark.parametrize(
    "value", ["glob(*/*.mp4,exclude=take*)", "glob(*/Zoé*)", "*/*, take*", "${oc.env:CLIPS}/Z*", "[my*/Z*]"]
)
def test_a_pattern_selects_some_clips(command, ran, value, monkeypatch):
    monkeypatch.setenv("CLIPS", "my clips")
    command(f"-m 'clip.path={value}'")
    assert [config.clip.path for config in ran] == CLIPS[1:]


def test_a_failing_clip_stops_nothing_and_an_added_one_joins_the_sweep(command, ran):
    Path("my clips/empty.mp4").touch()
    ended = command("-m 'clip.path=my clips'", code=1)
    assert "failed or is missing: my clips/empty.mp4" in " ".join(ended.out.split())
    Path("my clips/${new}.mp4").write_bytes(b"video")
    assert "3 done, 1 failed" in command("-m 'clip.path=my clips'", code=1).err
    assert [config.clip.path for config in ran] == [*CLIPS, "my clips/${new}.mp4"]


def test_missing_clips_are_all_named_before_the_first_job(command, ran):
    typed = command("-m clip.path=gone.mp4,demo,lost.mp4 seed=0,1", code=1).err
    assert "gone.mp4, lost.mp4" in typed
    chosen = command("-m clip=demo,people/fringe,people/lively", code=1).err
    assert "data/people/fringe.mp4, data/people/lively.mp4" in chosen
    assert not ran


def test_a_set_may_not_depend_on_a_swept_setting(command, tmp_path):
    write(tmp_path, {"set0/a.mp4": "video", "set1/b.mp4": "video"})
    assert "depends on seed, which is swept" in command("-m clip.path=set${seed} seed=0,1", code=1).err


def test_a_search_does_not_choose_among_clips(command):
    pytest.importorskip("hydra_plugins.hydra_optuna_sweeper", reason="the extra 'sweeps' isn't installed")
    assert "easiest clip" in command("-m hydra/sweeper=pareto clip.path=clips.txt", code=1).err


def test_a_repeat_finds_clips_and_cache_from_another_folder(command, ran, tmp_path):
    command("-m clip.path=clips.txt sweep.name=s")
    tempcons.edit(CLIPS[0], folder="python")
    ran.clear()
    command("repeat ../outputs/sweeps/s", folder="other")
    command("repeat ../python", folder="other")
    assert [config.clip.path for config in ran] == [str(tmp_path / clip) for clip in (*CLIPS, CLIPS[0])]
    assert {config.output.cache for config in ran} == {str(tmp_path / ".cache" / "tempcons")}
    command("repeat ../python output.cache=mine", folder="other")
    assert ran[-1].output.cache == "mine"
    Path(".cache/tempcons").rmdir()
    assert "output.cache names another" in command("repeat ../python", folder="other").err


def test_the_columns_of_single_runs_are_the_settings_that_differ(command):
    command(f"'clip.path={CLIPS[0]}' edit=smile alpha=0.10 seed=0 hydra.run.dir=runs/a")
    command("repeat ../runs/a lambda_r=7 hydra.run.dir=../runs/b", folder="other")
    tempcons.edit(CLIPS[0], "older", "alpha=0.1", "lambda_r=7", folder="runs/c")
    command("phase=wrong hydra.run.dir=runs/d", code=1)
    jobs = tempcons.read_jobs("runs")
    assert list(jobs) == ["state", "error", "edit", "lambda_r"]
    assert jobs.state.to_dict() == {"a": "done", "b": "done", "c": "done", "d": "missing"}
    assert list(jobs.lambda_r[:3]) == ["20", "7", "7"]
    assert set(tempcons.read_metrics("runs")["clip"]) == {CLIPS[0]}
    assert list(tempcons.read_jobs(["runs/c", "runs/b"]).edit.items()) == [("c", "older"), ("b", "smile")]
    for action in ("status", "table", "paper", "plot", "report"):
        assert command(f"sweep {action} runs").err == "3 done, 1 missing\n"
    assert command("sweep table runs/a runs/report.html").err == "1 done\n"
    assert "none of 1 jobs is finished" in command("sweep table runs/d", code=1).err
    assert "did you mean lpips" in command("sweep table runs --columns lpip", code=1).err
    Path("runs/a/manifest.json").write_bytes(b"{")
    Path("runs/a/record.json").unlink()  # only a run without a record needs its manifest
    assert "manifest.json is damaged" in command("sweep table runs", code=1).err


def test_runs_of_one_command_are_not_averaged_if_a_file_or_the_code_has_changed(command, tmp_path):
    for name, lambda_r in {"a": 1, "b": 2, "c": 2, "d": 2}.items():
        write(tmp_path, {"own/experiment/mine.yaml": f"lambda_r: {lambda_r}"})
        command(f"--config-dir own experiment=mine hydra.run.dir=runs/{name}")
    Path("runs/d/metrics.json").write_bytes(Path("runs/a/metrics.json").read_bytes())
    jobs = tempcons.read_jobs("runs").drop(columns=["state", "error"])
    assert jobs.to_dict("list") == {"lambda_r": ["1", "2", "2", "2"], "version": ["1", "1", "1", "2"]}


def test_single_runs_and_a_sweep_are_compared_clip_by_clip(command):
    command("-m clip.path=clips.txt lambda_r=1 sweep.name=s")
    for clip in CLIPS:
        command(shlex.join([f"clip.path={clip}", "lambda_r=2"]))
    assert "Differences from lambda_r=1, clip by clip" in command("sweep table outputs/sweeps/s outputs").out


@pytest.mark.parametrize("setting", ["edit=none", "phase=invert"])
def test_asking_for_no_edit_leads_to_the_reconstruction(command, setting):
    assert "edit.strength=0 phase=direct" in command(f"{setting} --dry-run", code=1).errors[0]
