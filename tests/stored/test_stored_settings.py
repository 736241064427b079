"""What the READMEs of earlier releases say to type still works, and what they left on disks opens."""

import importlib
import shutil
from pathlib import Path
from pkgutil import resolve_name

import hydra
import pytest
import torch
from command_line import train
from composed import parsed
from omegaconf import OmegaConf
from sweeps import write_job
from tempcons.base.settings.migration import renew
from tempcons.base.settings.old_names import EDITORS
from tiny import ROOT

import tempcons
from tempcons.base.cache import write_json
from tempcons.base.settings.cli import CONF
from tempcons.base.settings.origin import Origin
from tempcons.base.settings.saved_run import save_run
from tempcons.commands.sweep import main
from tempcons.editing.inversion.methods import PTI, Joint
from tempcons.run.arguments import compose
from tempcons.run.config import parse
from tempcons.run.saved.repeat import repeat_arguments

pytestmark = [pytest.mark.slow, pytest.mark.filterwarnings("ignore::DeprecationWarning")]

STORED = ROOT / "tests" / "stored" / "20c94c1" / "sweep"
COMMANDS = """
    edit=nada_sketch phase=both
    phase=stitch
    recipe=paper compare=false
    phase=full compare=false
    experiment=table1 compare=false
    experiment=edits trainer.num_threads=1 metrics.every_epochs=0
    experiment=table3 seed=0 inversion.pivotal.lambda_sharp=0
    inversion=pti inversion.pivotal.steps=25 inversion.pivotal.noise_sizes=[16] inversion.pivotal.codes_lr=0
    edit=happy edit.refine=0 edit.refine_generator=100
    edit.stack=[surprised,happy:0.5]
    edit=nada_elf
    edit=nada_disney_princess
    inversion=refined
    inversion.pivot=refined
    family=embedded
    family=embedded_raft
    +edit.embedded.strength=1.5
    edit.embedded.strength=1.2
    family=embedded family.alpha_interp=null
    hardware=8gb speed=fast trainer.accelerator=cpu
    trainer.devices=2 trainer.strategy=ddp
    anchors.window=240 render.label=true
    baselines=[dvp,wplus,released_code]
"""


@pytest.mark.parametrize("command", list(map(str.strip, COMMANDS.strip().splitlines())))
def test_a_command_of_an_earlier_readme_runs(command, tmp_path, monkeypatch, capsys):
    monkeypatch.setattr("tempcons.stages.job.prepare_run", lambda config, folder: torch.device("cpu"))
    ended = train([*command.split(), "--dry-run", f"output.cache={tmp_path}"], capsys)
    assert ended.code == 0, ended.err
    assert "clip: not in the cache" in ended.out, ended.err


def test_what_an_old_name_stands_for(capsys):
    config = tempcons.compose("edit=happy", "phase=stitch", "family=embedded", "compare=true")
    assert (config.edit.name, config.phase, config.family.name) == ("smile", "full", "mobile")
    assert config.compare == parsed("edit=smile", "recipe=paper").recipe
    assert "edit=happy is edit=smile now" in capsys.readouterr().err


def test_the_strength_of_an_edit_has_one_name(capsys):
    assert tempcons.compose("edit=beard", "edit.embedded.strength=1.2").edit.strength == 1.2
    assert "edit.embedded.strength=1.2 is edit.strength=1.2 now" in capsys.readouterr().err


def test_a_module_that_is_gone_names_its_successor():
    with pytest.raises(ModuleNotFoundError, match=r"replaced by .*kept_detail"):
        importlib.import_module("tempcons.editing.teach")


@pytest.mark.parametrize(
    "command",
    [
        "inversion=pti",
        "inversion=paper",
        "inversion=pti_ffhq edit.embedded.tuning=0.5 inversion.pivotal.codes_lr=0",
        "inversion._target_=tempcons.editing.inversion.methods.PTI",
        "inversion.name=pti",
    ],
)
def test_each_name_of_pivotal_tuning_selects_it_on_the_default_family(command):
    config = tempcons.compose(*command.split())
    assert isinstance(config.inversion, PTI)
    assert config.official_weights() == parsed().official_weights()


def test_the_old_name_of_the_joint_inversion_still_selects_it(capsys):
    assert tempcons.compose("inversion=pti", "inversion.pivotal.steps=9").inversion.pivotal.steps == 9
    composed = compose([])
    composed.inversion = {"name": "pti", "pivot": "encoder", "pivotal": {"noise_sizes": [16]}}
    assert parse(composed, Origin()).inversion == parsed().inversion
    assert "is inversion=joint now" in capsys.readouterr().err


@pytest.mark.parametrize("method", [Joint, PTI])
def test_a_run_that_named_pivotal_tuning_repeats_the_method_that_ran(tmp_path, method):
    composed = OmegaConf.to_container(compose(["inversion=paper"]))
    if method is Joint:  # as the releases saved it that ran this method instead
        del composed["family"]["inversion"], composed["budget"]["inversion"]["mobile_pivotal_steps"]
    save_run(tmp_path, OmegaConf.create(composed), ["inversion=paper"])
    assert isinstance(tempcons.compose(*repeat_arguments(tmp_path, [])).inversion, method)


@pytest.mark.parametrize(("noise", "has_detail"), [("inversion.noise.steps=25", True), ("inversion.noise=null", False)])
def test_a_repeat_drops_the_settings_of_fitted_noise_and_says_so(tmp_path, capsys, noise, has_detail):
    composed = OmegaConf.to_container(compose(["edit=nada_elf"]))
    del composed["inversion"]["detail"]
    composed["inversion"]["noise"] = {"steps": 25, "sizes": [16]} if has_detail else None
    composed["phase2"]["noise_lr"] = 0.01
    composed["budget"]["inversion"]["noise_steps"] = 48
    save_run(tmp_path, OmegaConf.create(composed), ["edit=nada_elf", noise, "phase2.noise_lr=0.01"])
    config = tempcons.compose(*repeat_arguments(tmp_path, []))
    assert (config.edit.name, config.inversion.detail) == ("nada_elf", has_detail)
    assert "inversion.noise and noise_lr are dropped" in capsys.readouterr().err


@pytest.mark.parametrize("command", ["status", "table --csv", "summary", "paper --table 2", "pareto", "report"])
def test_a_stored_sweep_opens(command, tmp_path, capsys, monkeypatch):
    monkeypatch.setattr("matplotlib.figure.Figure.savefig", lambda *_, **__: None)  # it takes seconds
    folder = shutil.copytree(STORED, tmp_path / "sweep")
    name, *options = command.split()
    main([name, str(folder), *options])
    shown = capsys.readouterr()
    assert "4 done" in shown.err
    assert shown.out


def test_a_table_is_written_in_all_formats(tmp_path, capsys):
    main(["paper", str(STORED), "--table", "2", "--out", str(tmp_path / "results")])
    names = [Path(line).name for line in capsys.readouterr().out.splitlines()]
    assert names == ["sweep.md", "sweep.tex", "sweep.csv"]
    assert all((tmp_path / "results" / name).stat().st_size for name in names)


def test_kinds_of_edits_that_are_out_of_domain():
    kinds = resolve_name("tempcons.editing.config:KINDS")
    assert {kind: resolve_name(target).domain for kind, target in EDITORS.items()} == kinds


def test_calls_of_an_old_notebook_that_edits(monkeypatch):
    monkeypatch.setattr(hydra, "compose", hydra.compose)  # the import changes it
    from tempcons.schema import parse as old_parse

    with hydra.initialize_config_dir(str(CONF), version_base=None):
        composed = hydra.compose("config", overrides=["edit=happy", "compare=false"])
    config = old_parse(composed)
    assert (config.edit.name, config.compare, config.hyper.recipe) == ("smile", None, "tempcons")
    assert config.metrics.controls  # the notebook reads them in metrics.json


def test_calls_of_an_old_notebook_that_reads_a_sweep(tmp_path):
    from tempcons.run.sweep.folder import count, read_sweep, require_whole, swept
    from tempcons.run.sweep.pareto import draw
    from tempcons.run.sweep.table import markdown

    for at, alpha in enumerate(("0.04", "0.12", "0.4")):
        write_job(tmp_path / f"job{at}", f"alpha={alpha}", "lambda_r=3")
    # As that release said how a job ended.
    for name, end in {"job1": "done.json", "job2": "failed.json"}.items():
        (tmp_path / name / "status.json").unlink()
        write_json(tmp_path / name / end, {"overrides": [], "error": "no face"})

    jobs = read_sweep(tmp_path)
    found = {(job.key, job.state, job.label(swept(jobs))) for job in jobs}
    assert found == {("job0", "done", "alpha=0.04"), ("job1", "done", "alpha=0.12"), ("job2", "failed", "alpha=0.4")}
    assert count(jobs) == "2 done, 1 failed"
    finished = require_whole(jobs)
    assert "| job0" in markdown(finished)
    assert "job2" not in markdown(finished)
    assert [point.settings for point in draw(finished, tmp_path / "pareto.svg")] == ["alpha=0.04", "alpha=0.12"]
    assert "<svg" in (tmp_path / "pareto.svg").read_text(encoding="utf-8")


def test_own_lips_is_still_accepted():
    assert not parsed(*renew(["edit=beard", "edit.mobile.own_lips=false"])).edit.single.is_surface
