"""Each run that the manual or a comment in conf/ prints, and each experiment, passes all checks before the work."""

import re
import shlex
from collections.abc import Iterator
from contextlib import chdir
from itertools import product
from pathlib import Path

import pytest
import torch
from hydra.core.hydra_config import HydraConfig
from lab import own_folder, write
from omegaconf import OmegaConf
from pretend_gpu import pretended_gpu
from safetensors.torch import save_file
from tiny import ROOT
from tiny_family import face_clip

from tempcons import commands
from tempcons.base.settings.cli import compose_overrides
from tempcons.base.settings.folders import CONF, folders_in
from tempcons.base.settings.hydra_internals import expand_jobs
from tempcons.base.settings.swept import sweep_arguments
from tempcons.networks.weights import registry
from tempcons.run.arguments import expand_arguments
from tempcons.run.sweep import job

pytestmark = pytest.mark.filterwarnings(r"ignore:\s*'hydra/launcher/")  # as run/sweep/names.py does

PAGES = [ROOT / "README.md", *sorted((ROOT / "docs").glob("*.md")), *sorted(CONF.rglob("*.yaml"))]
# A command ends with its line or its inline code, or where a comment continues in prose.
COMMAND = re.compile(r"(?:train\.py|(?:^|(?<=`))tempcons) (.*?)(?=`|$|  +[a-z-]+[ :]| \(| lists )", re.MULTILINE)
PLACEHOLDERS = {"CLIP": "talk.mp4", "PATH": "talk.mp4", "EDIT": "beard", "STYLE": "nada_elf", " SETTINGS": ""}
PLACEHOLDERS |= {"table1|table2": "table1", "NAME=VALUE ...": "seed=1", "START": "22"}
EXPERIMENTS = sorted(path.stem for path in (CONF / "experiment").glob("*.yaml"))
CLIP_OR_SEED = "clip=people/", "clip.path=", "seed="
PEOPLE = sorted(path.stem for path in (CONF / "clip" / "people").glob("*.yaml"))


def commands_in(page: Path) -> Iterator[str]:
    text = re.sub(r" *\\\n[# ]*", " ", page.read_text(encoding="utf-8"))
    for command in COMMAND.findall(text):
        for placeholder, value in PLACEHOLDERS.items():
            command = command.replace(placeholder, value)
        if command.split()[0] not in commands.names() and re.search("=|--dry-run", command):
            yield command


README_COMMANDS = list(commands_in(PAGES[0]))
OTHER_COMMANDS = sorted({command for page in PAGES[1:] for command in commands_in(page)} - set(README_COMMANDS))


class WorkBeginsError(Exception):
    """All checks have passed."""


@pytest.fixture(scope="module")
def check(tmp_path_factory):
    """Return a function that checks one job, on a machine that has a GPU, all weights and the files of the examples."""
    folder = tmp_path_factory.mktemp("commands")
    checked = set()

    def begin_work(*_):
        raise WorkBeginsError

    def check_job(overrides: tuple[str, ...]) -> None:
        if overrides in checked:
            return
        config = compose_overrides(overrides, with_hydra=True)
        HydraConfig.instance().set_config(config)
        config = OmegaConf.masked_copy(config, [name for name in config if name != "hydra"])
        if config.clip.path != "demo":
            add_clip(config.clip.path)
        with pretended_gpu(), pytest.raises(WorkBeginsError):
            job.run(config, folder / "run")
        checked.add(overrides)

    def add_clip(name: str) -> None:
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_bytes(clip)

    clip = face_clip(folder, 2)[0].read_bytes()
    with pytest.MonkeyPatch.context() as patch, own_folder(folder), chdir(folder):
        for name in ("theirs.mp4", "outputs/latest/style.safetensors", "portraits/a.png"):
            add_clip(name)
        save_file({"codes": torch.randn(4, 4, 16)}, "codes.safetensors")
        manual = (ROOT / "docs" / "develop.md").read_text(encoding="utf-8")
        write(folder / "lab", dict(re.findall(r"^```yaml\n# (conf/\S+)\n(.*?)^```", manual, re.MULTILINE | re.DOTALL)))
        patch.setattr(HydraConfig.instance(), "cfg", None)
        patch.setattr("tempcons.run.preflight.fetch_packaged", lambda names: None)
        patch.setattr(registry, "require", lambda names: {name: registry.entry(name).path for name in names})
        patch.setattr("tempcons.run.stages.job.read_clip", begin_work)
        patch.setattr("tempcons.run.own_codes.build_method", begin_work)
        yield check_job


def jobs_of(command: str) -> Iterator[tuple[str, ...]]:
    """Yield as many of a command's jobs as are needed to try each swept value. One clip and seed stand for all."""
    arguments = [argument for argument in expand_arguments(shlex.split(command, comments=True)) if argument != "-m"]
    arguments += ["--config-dir=lab/conf"] if "experiment=steps" in arguments else []  # the reader's own file
    fixed = [argument for argument in arguments if argument.startswith(("--config-dir", "hydra"))]
    fixed += ["output.root=outputs", "output.cache=cache"]  # instead of a cluster's
    task = [re.sub(r"=.*interval\(([\d.]+).*", r"=\1", argument) for argument in arguments if argument not in fixed]
    search_path = [f"file://{folder}" for folder in folders_in(fixed)]
    grid = None
    if "experiment=" in command:
        grid = compose_overrides([*expand_jobs(task, search_path)[0], *fixed], with_hydra=True).hydra.sweeper.params
    seen: set[str] = set()
    for overrides in expand_jobs(sweep_arguments(grid, task), search_path):
        values = {override for override in overrides if not override.startswith(CLIP_OR_SEED)}
        if not seen or values - seen:
            seen |= values
            yield (*overrides, *fixed)


def test_the_commands_are_found():
    assert "edit=nada_sketch phase=both" in README_COMMANDS
    assert len(OTHER_COMMANDS) > 45
    assert {f"-m 'experiment=[table{number},ravdess]'" for number in "123"} <= set(OTHER_COMMANDS)


@pytest.mark.parametrize(
    "command", [*README_COMMANDS, *(pytest.param(command, marks=pytest.mark.slow) for command in OTHER_COMMANDS)]
)
def test_a_printed_command_is_accepted(check, command):
    for overrides in jobs_of(command):
        check(overrides)


@pytest.mark.slow
@pytest.mark.parametrize(("experiment", "family"), list(product(EXPERIMENTS, ["mobile", "ffhq"])))
def test_an_experiment_is_accepted_with_both_families(check, experiment, family):
    for overrides in jobs_of(f"-m experiment={experiment} family={family}"):
        check(overrides)


@pytest.mark.slow
@pytest.mark.parametrize("person", PEOPLE)
def test_each_clip_of_the_study_is_accepted_with_its_edit(check, person):
    check(next(jobs_of(f"-m experiment=twenty_people clip=people/{person}")))
