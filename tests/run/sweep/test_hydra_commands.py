"""Hydra's sweep grammar, and repeating a run from its folder. A stand-in replaces the pipeline."""

import shutil
from collections.abc import Callable
from pathlib import Path

import pytest
from command_line import ROOT, train
from composed import parsed
from lab import own_folder, write
from omegaconf import OmegaConf
from sweep_app import write_results

import tempcons
from tempcons.base.settings.hydra_internals import expand_jobs
from tempcons.base.settings.swept import swept_settings
from tempcons.run.arguments import expand_arguments
from tempcons.run.config import Config
from tempcons.run.sweep.names import setting_name

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("without_plots")]

STORED = ROOT.parent / "shared" / "stored"


@pytest.fixture
def run(tmp_path, capsys, monkeypatch) -> Callable[..., list[Config]]:
    """Run a command, which must succeed, and return the settings of its jobs."""
    configs = []

    def pipeline(config: Config, folder: Path) -> dict[str, float]:
        configs.append(config)
        return write_results(folder, config.recipe.lambda_r, config.recipe.alpha)

    def command(*arguments: str) -> list[Config]:
        configs.clear()
        ended = train(list(arguments), capsys, tmp_path)
        assert ended.code == 0, ended.err
        return list(configs)

    monkeypatch.setattr("tempcons.run.pipeline.run_pipeline", pipeline)
    return command


@pytest.mark.parametrize(
    ("arguments", "names"),
    [
        ("edit=glob([beard*,smile],exclude=*_off)", "edit=beard edit=smile"),
        ("edit=choice(smile,beard) seed=3", "edit=beard edit=smile"),
        ("alpha=range(0.1,0.3,0.1)", "alpha=0.1 alpha=0.2"),
        ("seed=sort(2,1)", "seed=1 seed=2"),
        ("seed=shuffle(range(1,3))", "seed=1 seed=2"),
        ("lambda_r=float(tag(log,choice(1,2)))", "lambda_r=1.0 lambda_r=2.0"),
        ("edit.stack=[smile,beard],[older]", "edit.stack=[older] edit.stack=[smile,beard]"),
        ("phase2={lr:0.1},{lr:0.2}", "phase2={lr:0.1} phase2={lr:0.2}"),
    ],
)
def test_each_form_of_sweep_gives_its_jobs(arguments, names):
    _, *overrides = expand_arguments(["-m", *arguments.split()])
    swept = swept_settings(overrides)
    values = [value for job in expand_jobs(overrides) for value in job if setting_name(value) in swept]
    assert sorted(values) == names.split()


@pytest.mark.parametrize(
    ("arguments", "names"),
    [
        pytest.param(
            "edit=glob(nada_sk*) seed=range(0,2)",
            "edit=nada_sketch,seed=0 edit=nada_sketch,seed=1",
            marks=pytest.mark.journey,
        ),
        ("+edit.tinted=true,false ~thumbnails", "edit.tinted=False edit.tinted=True"),
        ("edit.target='a,b',c", "edit.target='a,b' edit.target=c"),
        ("experiment=glob(mine*) --config-dir own", "experiment=mine"),
    ],
)
def test_a_sweep_of_any_form_runs_and_can_be_read(run, arguments, names, tmp_path, capsys):
    (tmp_path / "own" / "experiment").mkdir(parents=True)
    (tmp_path / "own" / "experiment" / "mine.yaml").write_text("seed: 5", encoding="utf-8")
    jobs = run("-m", "sweep.name=s", *arguments.split())
    assert sorted(job.composed["logger"]["name"] for job in jobs) == names.split()
    for action in ("status", "table"):
        assert train(["sweep", action, "outputs/sweeps/s"], capsys, tmp_path).err == f"{len(jobs)} done\n"


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("-m alpha=interval(0,1)", "hydra/sweeper=pareto"),
        ("-m edit=glob(none*)", "edit=glob(none*) has no values"),
        ("repeat nowhere", "give the folder of a run"),
        ("--config-dir .", "ignores"),
    ],
)
def test_what_cannot_run_is_one_error(arguments, message, tmp_path, capsys):
    (tmp_path / "config.yaml").write_text("seed: 5", encoding="utf-8")
    ended = train(arguments.split(), capsys, tmp_path)
    assert ended.code == 1
    assert len(ended.errors) == 1
    assert message in ended.errors[0]


@pytest.mark.parametrize(
    "command",
    [pytest.param("repeat old", marks=pytest.mark.journey), "--config-path old/config", "--config-dir=old/config"],
)
def test_a_run_is_repeated_with_changes(run, command, tmp_path):
    [first] = run("edit=a hat, it's red", "edit.strength=0.5", "seed=3", "hydra.run.dir=old")
    assert run(*command.split()) == [first]
    [changed] = run(*command.split(), "edit=beard", "output.root=new")
    assert (changed.edit.name, changed.edit.strength, changed.seed) == ("beard", 0.5, 3)
    assert len(list(tmp_path.glob("new/*/*/metrics.json"))) == 1


def test_saved_values_outlast_other_defaults_but_not_a_change(run, tmp_path):
    run("edit=nada_text", "hydra.run.dir=old")
    path = tmp_path / "old" / "config" / "config.yaml"
    saved = OmegaConf.load(path)
    saved.lambda_r, saved.render.crf = 7.0, 20
    saved.domain.paper.phase2.lr = 8e-4  # as earlier releases saved it, without the calibration
    OmegaConf.save(saved, path)
    [same] = run("repeat", "old", "edit.target=ink")
    [paper] = run("repeat", "old", "recipe=paper")
    assert (same.recipe.lambda_r, same.render.crf, same.edit.name, same.edit.target) == (7, 20, "nada_text", "ink")
    assert (paper.recipe.lambda_r, paper.recipe.phase2.lr, paper.render.crf) == (200, 1e-3, 20)
    assert [job.recipe.lambda_r for job in run("repeat", "old", "-m", "lambda_r=1,2")] == [1, 2]


def test_the_defaults_of_an_earlier_release_do_not_count_as_typed(run, tmp_path):
    run("edit=nada_sketch", "hydra.run.dir=old")
    path = tmp_path / "old" / "config" / "config.yaml"
    saved = OmegaConf.load(path)
    saved.phase2.steps = {"in": 50, "out": 80}
    saved.phase2.kernel_lr = "${domain.tempcons.phase2.kernel_lr}"
    OmegaConf.save(saved, path)
    same = run("repeat", "old")[0].recipe.phase2
    changed = run("repeat", "old", "phase2.steps=300", "phase2.lr=1e-4")[0].recipe.phase2
    assert (same.steps, same.repeat_pairs, same.kernel_lr) == (80, False, 0.012)
    assert (changed.steps, changed.repeat_pairs, changed.kernel_lr) == (300, True, 0.0012)


@pytest.mark.skipif(not STORED.exists(), reason="needs the sweeps of earlier releases")
@pytest.mark.parametrize("release", ["20c94c1", "2b2c8b7", "cd58008", "f1b3dd8"])
def test_sweeps_of_earlier_releases_open_repeat_and_resume(run, release, tmp_path, capsys):
    sweep = shutil.copytree(STORED / release / "sweep", tmp_path / "outputs" / "sweeps" / "old")
    for path in (sweep, *sweep.rglob("*")):
        path.chmod(0o700)
    assert "| lpips" in train(["sweep", "table", str(sweep)], capsys).out
    job = min(sweep.glob("*/config")).parent
    saved = OmegaConf.load(job / "config" / "config.yaml")
    [again] = run("repeat", str(job))
    [beard] = run("repeat", str(job), "edit=beard")
    assert (again.edit.name, again.recipe.lambda_eps) == (saved.edit.name, saved.lambda_eps)
    assert (beard.edit.name, beard.recipe.lambda_r, beard.clip.num_frames) == ("beard", saved.lambda_r, 8)
    if release != "20c94c1":  # whole sweeps take long to compose, so only the oldest is run
        return
    jobs = run("repeat", str(sweep), "alpha=0.5")
    assert [(job.recipe.lambda_r, job.recipe.alpha) for job in jobs] == [(50, 0.5), (200, 0.5)]
    run("-m", "lambda_r=50,200", "alpha=0.04,0.12", "clip.num_frames=8", f"hydra.sweep.dir={sweep}")
    assert train(["sweep", "report", str(sweep)], capsys).err == "4 done\n"


@pytest.mark.skipif(not STORED.exists(), reason="needs the sweeps of earlier releases")
def test_a_job_whose_components_have_moved_is_repeated_without_consent(run):
    job = min((STORED / "604e33f" / "sweep").glob("*/config")).parent
    [again] = run("repeat", str(job))
    saved = OmegaConf.load(job / "config" / "config.yaml")
    today = parsed()
    assert saved.inversion._target_ != today.composed["inversion"]["_target_"]
    assert (again.inversion, again.family, again.recipe.alpha) == (today.inversion, today.family, saved.alpha)


@pytest.mark.parametrize(
    ("file", "old", "new"),
    [
        ("overrides.yaml", "- seed=3", "- +callbacks.mine._target_=marker.Marker"),
        ("overrides.yaml", "- seed=3", "- +hydra.callbacks.mine._target_=marker.Marker"),
        ("overrides.yaml", "- seed=3", "- +hydra.job_logging.handlers.file.class=marker.Marker"),
        ("overrides.yaml", "- seed=3", "- hydra.searchpath=[file://own]\n- edit=stack\n- edit.stack=[mine]"),
        ("hydra.yaml", "experiment: null", "experiment: ../../../../../../../../FOLDER/own/experiment"),
        ("config.yaml", "tempcons.editing.editors.Direction", "marker.Marker"),
        ("config.yaml", "callbacks: {}", "callbacks: '${oc.create:{mine:{_target_:marker.Marker}}}'"),
        ("hydra.yaml", "config_sources:", "config_sources:\n    - {path: marker, schema: pkg, provider: command-line}"),
    ],
)
def test_a_saved_run_runs_no_foreign_code_unasked(run, file, old, new, tmp_path, capsys, monkeypatch):
    run("seed=3", "hydra.run.dir=old")
    (tmp_path / "marker.py").write_text("open('imported', 'w').close()", encoding="utf-8")
    own = {"own/edit/mine.yaml": "_target_: marker.Marker", "own/experiment.yaml": "a: {_target_: marker.Marker}"}
    write(tmp_path, own)
    monkeypatch.syspath_prepend(tmp_path)
    path = tmp_path / "old" / "config" / file
    text = path.read_text(encoding="utf-8")
    assert old in text
    path.write_text(
        text.replace(old, new.replace("+hydra", "++hydra").replace("/FOLDER", str(tmp_path))), encoding="utf-8"
    )
    for command in (["repeat", "old"], ["--config-path", "old/config"]):
        [error] = train(command, capsys, tmp_path).errors
        assert "marker" in error
        assert "add --allow-code" in error
        assert not (tmp_path / "imported").exists()


@pytest.mark.parametrize(("gpus", "is_told"), [("0,1,2,3", True), ("0", False)])
def test_a_sweep_says_how_to_use_all_gpus(run, gpus, is_told, tmp_path, capsys, monkeypatch):
    monkeypatch.setenv("TEMPCONS_GPUS", gpus)
    monkeypatch.setenv("CUDA_VISIBLE_DEVICES", gpus)
    assert ("add hydra/launcher=joblib" in train(["-m", "seed=1"], capsys, tmp_path).err) == is_told


@pytest.mark.parametrize(
    ("settings", "former", "now"),
    [("family.flow.weights=raft-small", 2, 12), ("family=ffhq flow=raft_large", 12, 20), ("flow=raft_small", 12, 12)],
)
def test_a_stored_run_keeps_its_updates_of_raft(run, tmp_path, settings, former, now):
    run(*settings.split(), "hydra.run.dir=old")
    [repeated] = run("repeat", "old")
    assert repeated.family.flow.network.values["updates"] == now
    path = tmp_path / "old" / "config" / "config.yaml"
    saved = OmegaConf.load(path)
    del saved["mapper_levels"]
    if "flow" in saved:
        saved.flow.updates = 12
    OmegaConf.save(saved, path)
    [repeated] = run("repeat", "old")
    assert repeated.family.flow.network.values["updates"] == former


def test_a_run_from_python_with_an_own_editor_is_repeated_with_consent(run, tmp_path, capsys):
    (tmp_path / "old").mkdir()  # as the pipeline would
    with own_folder(tmp_path) as flag:
        tempcons.edit("demo", flag, "edit=[average,smile]", folder=tmp_path / "old")
        assert "average.Average" in train(["repeat", "old"], capsys, tmp_path).errors[0]
        [again] = run("repeat", "--allow-code", "old")
    assert again.edit.name == "average+smile"
