"""The settings that earlier releases have saved are translated when their run is repeated."""

import shutil
from pathlib import Path

import pytest
from omegaconf import OmegaConf
from tiny import ROOT

import tempcons
from tempcons.base.settings.saved_run import save_run
from tempcons.commands.sweep import main
from tempcons.editing.inversion.methods import PTI, Joint
from tempcons.run.arguments import compose
from tempcons.run.saved.repeat import repeat_arguments

pytestmark = pytest.mark.slow

STORED = ROOT / "tests" / "stored" / "20c94c1" / "sweep"


@pytest.mark.parametrize(
    ("typed", "today"),
    [
        ("edit=happy phase=stitch family=embedded compare=true", "edit=smile phase=full compare=paper"),
        ("edit.stack=[surprised,happy:0.5] edit=stack", "edit.stack=[surprised,smile:0.5]"),
        ("edit=beard edit.embedded.strength=1.2 edit.refine=0", "edit=beard edit.strength=1.2"),
        ("hardware=cpu speed=fast anchors.window=240 compare=false", "trainer=cpu anchor_window=240"),
        ("inversion=refined residual_motion=0", "inversion=encoder residual_motion=false"),
        ("target_solver=least_squares phase2.steps.in=3", "phase2.steps=3"),
        ("family.flow.kind=dis", "family.flow._target_=tempcons.networks.flow.DISFlow"),
    ],
)
def test_a_saved_command_with_old_names_is_repeated_with_todays(tmp_path, typed, today):
    save_run(tmp_path, compose(today.split()), typed.split())
    repeated = tempcons.compose(*repeat_arguments(tmp_path, []))
    assert repeated.composed == tempcons.compose(*today.split()).composed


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


@pytest.mark.parametrize("command", ["status", "table --format=csv", "paper", "paper --table 2", "report"])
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
