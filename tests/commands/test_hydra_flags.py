"""Every flag that ``--hydra-help`` lists works through our command. A stand-in replaces the pipeline."""

import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from command_line import ROOT, train
from sweep_app import write_results

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("without_plots")]

PICKLES = "+hydra.callbacks.pickles._target_=hydra.experimental.callbacks.PickleJobInfoCallback"
# A command, and a text that it prints. The stand-in prints the seed of each job.
COMMANDS = {
    "--help": "nada_sketch",
    "-h seed=1": "nada_sketch",
    "--hydra-help": "--shell-completion",
    "--version": "Hydra 1.3",
    "--cfg job seed=4": "\nseed: 4\n",
    "-c all": "\nseed: 0\n",
    "--cfg hydra": "launcher:",
    "--cfg job --resolve": "thumbnails: true",
    "--cfg hydra --resolve": "dir: outputs/",
    "--cfg job --package phase2": "# @package phase2\nlr: 0.001\n",
    "-c job -p alpha edit=eyeglasses": "0.12\n",
    "--cfg job -p edit": "# @package edit\n",
    "edit=beard -p edit seed=4 -c job": "name: beard\n",
    "--run seed=4": "ran with seed 4",
    "-r": "ran with seed 0",
    "--multirun seed=4,5": "ran with seed 5",
    "seed=4,5 -m": "ran with seed 5",
    "--shell-completion install=bash": "complete -o nospace",
    "-sc query=bash": "edit=nada_sketch",
    "--config-path own --config-name mine": "ran with seed 7",
    "-cp own -cn mine": "ran with seed 7",
    "--config-dir own experiment=mine": "ran with seed 8",
    "-cd own experiment=mine": "ran with seed 8",
    "--info": "Installed Hydra Plugins",
    "-i all": "Config search path",
    "--info config seed=4": "seed: 4",
    "--info defaults edit=beard": "edit/beard",
    "edit=beard --info defaults-tree": "edit: beard",
    "--info plugins": "BasicSweeper",
    "--info searchpath": str(ROOT / "conf"),
}


@pytest.fixture
def run(tmp_path, capsys, monkeypatch):
    def pipeline(config, folder: Path) -> dict[str, float]:
        print(f"ran with seed {config.seed}")
        return write_results(folder, config.recipe.lambda_r, config.recipe.alpha)

    monkeypatch.setattr("tempcons.run.pipeline.run_pipeline", pipeline)
    monkeypatch.setenv("COMP_LINE", "tempcons edit=nada_sk")
    (tmp_path / "own" / "experiment").mkdir(parents=True)
    (tmp_path / "own" / "experiment" / "mine.yaml").write_text("seed: 8", encoding="utf-8")
    primary = f"defaults: [config, _self_]\nseed: 7\nhydra: {{searchpath: ['file://{ROOT / 'conf'}']}}"
    (tmp_path / "own" / "mine.yaml").write_text(primary, encoding="utf-8")
    return lambda command: train(shlex.split(command), capsys, tmp_path)


@pytest.mark.parametrize("command", COMMANDS)
def test_a_flag_works(run, command):
    ended = run(command)
    assert ended.code == 0, ended.err
    assert COMMANDS[command] in ended.out, ended.err


def test_the_printed_settings_are_those_of_the_default_edits_layer(run):
    shown = yaml.safe_load(run("--cfg job trainer=cpu").out)
    assert (shown["phase1"]["steps"], shown["phase2"]["steps"], shown["phase2"]["patch"]) == (12, 14, 0.625)
    assert (shown["mapper_init"], shown["residual_motion"]) == ("zero", False)
    assert ", lr 0.6, patch 0.5, start calm\n" in run("--cfg job trainer=cpu edit=nada_sketch").out


def test_a_pickled_job_is_run_again(run):
    assert run(f"seed=4 hydra.run.dir=first hydra.output_subdir=config {PICKLES}").code == 0
    with pytest.warns(UserWarning, match="Experimental rerun"):
        again = run("--experimental-rerun first/config/config.pickle")
    assert again.code == 0
    assert "ran with seed 4" in again.out


def test_every_listed_flag_is_tested(run):
    listed = re.findall(r"^(-[\w,-]+) : ", run("--hydra-help").out, re.MULTILINE)
    assert set(",".join(listed).split(",")) == {"--experimental-rerun"} | {
        word for command in COMMANDS for word in command.split() if word.startswith("-")
    }


@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("--resolve", "add --cfg job"),
        ("--cfg job --info", "--cfg and --info can't be combined"),
        ("--cfg job --package nothing", "--package nothing has no value"),
    ],
)
def test_a_misused_flag_is_one_error(run, command, message):
    ended = run(command)
    assert ended.code == 1
    assert len(ended.errors) == 1
    assert message in ended.errors[0]


def test_importing_the_command_leaves_hydra_as_it_is():
    code = """
import sys, hydra, hydra._internal.hydra

def attributes():
    modules = [module for name, module in sys.modules.items() if name.split(".")[0] == "hydra"]
    owners = modules + [value for module in modules for value in vars(module).values() if isinstance(value, type)]
    return {(owner, name): value for owner in owners for name, value in vars(owner).items() if callable(value)}

before = attributes()
import tempcons.commands.train
after = attributes()
sys.exit(str([key for key in before if after[key] is not before[key]] or "") or None)
"""
    subprocess.run([sys.executable, "-c", code], cwd=ROOT, check=True)
