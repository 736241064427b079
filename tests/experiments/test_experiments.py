"""The experiments: what they run, and that the paper's tables are read from them."""

import os
import re
import subprocess
import sys
from pathlib import Path

import hydra
import pytest
from composed import parsed

from tempcons.base.settings.hydra_internals import expand_jobs
from tempcons.base.settings.swept import sweep_arguments
from tempcons.commands.sweep import main

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[2]


def jobs(experiment: str) -> list[tuple[str, ...]]:
    """The arguments of every job."""
    with hydra.initialize_config_dir(str(ROOT / "conf"), version_base=None):
        given = [f"experiment={experiment}", "hydra.mode=MULTIRUN"]
        config = hydra.compose("config", given, return_hydra_config=True)
        return expand_jobs(sweep_arguments(config.hydra.sweeper.params, config.hydra.overrides.task))


@pytest.mark.parametrize(("experiment", "count"), [("table1", 5), ("table3", 8), ("[table1,ravdess]", 100)])
def test_number_of_jobs(experiment, count):
    assert len(jobs(experiment)) == count


def test_every_ablation_is_run_and_changes_the_settings():
    planned = jobs("calibration")
    assert len(planned) == len(list((ROOT / "conf" / "ablation").glob("*.yaml")))
    configs = [parsed(*job) for job in planned]
    assert len({(config.recipe, config.family.flow) for config in configs}) == len(configs)


def test_ravdess_clips_have_names_that_exist():
    paths = {argument.split("=")[1] for job in jobs("ravdess") for argument in job if "clip.path" in argument}
    assert len(paths) == 20
    for path in paths:
        # Audio and video, speech; emotion, intensity, statement, repetition, actor.
        found = re.fullmatch(r"data/ravdess/Actor_(\d\d)/01-01-(0[1-8])-(0[12])-0[12]-0[12]-(\d\d)\.mp4", path)
        assert found
        assert found[1] == found[4]
        assert found[2] != "01" or found[3] == "01"  # there is no strong neutral


def test_one_command_runs_table_3_and_one_reads_it(tmp_path, capsys):
    app = [sys.executable, str(ROOT / "tests" / "helpers" / "sweep_app.py"), "-m", "experiment=table3", "alpha=0.1"]
    paths = os.environ | {"PYTHONPATH": f"{ROOT}:{ROOT / 'tests'}"}
    subprocess.run([*app, f"output.root={tmp_path}"], env=paths, check=True, capture_output=True)
    main(["paper", f"{tmp_path}/sweeps/table3", "--table", "3"])
    shown = capsys.readouterr().out
    for part in ("latent", "0.0064", "0.0057", "mean along the flow", "experiment=table3"):
        assert part in shown
