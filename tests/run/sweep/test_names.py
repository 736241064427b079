"""A job's key follows the contents of its input files, so that a sweep doesn't skip a job whose input has changed."""

from pathlib import Path

import hydra
import pytest
from omegaconf import OmegaConf

from tempcons.base.settings.folders import CONF
from tempcons.run.sweep import job
from tempcons.run.sweep.names import job_key


def keys_for_contents(settings: str, file: Path, *contents: bytes) -> list[str]:
    """Return the job's key after each of the contents has been written to the file."""
    with hydra.initialize_config_dir(str(CONF), version_base=None):
        config = hydra.compose("config", overrides=settings.split())
    keys = []
    for content in contents:
        file.write_bytes(content)
        keys.append(job_key(config))
    return keys


@pytest.fixture(autouse=True)
def own_folder(tmp_path, monkeypatch):
    (tmp_path / "inputs").mkdir()
    monkeypatch.chdir(tmp_path)
    for variable in ("HOME", "USERPROFILE"):
        monkeypatch.setenv(variable, str(tmp_path))


@pytest.mark.parametrize(
    "settings",
    [
        "edit=direction edit.file=inputs/d.npy",
        "edit=direction edit.file=null +edit.mobile.file=inputs/d.npy",
        "edit=direction edit.file=null +edit.mobile.file='~/inputs/d.npy'",
        "edit=examples +edit.mobile.examples=inputs",
        "+losses.own._target_=lab.Loss +losses.own.masks=[inputs/d.npy]",
        "+baselines.theirs._target_=lab.Baseline +baselines.theirs.path=inputs",
        "+baselines.theirs=inputs",
        "clip.path=inputs",
        "codes=inputs/d.npy",
    ],
)
def test_the_key_follows_the_contents_of_an_input(settings):
    first, changed, restored = keys_for_contents(settings, Path("inputs/d.npy"), b"one", b"another", b"one")
    assert first == restored != changed


@pytest.mark.parametrize("settings", ["domain=out", "+callbacks.log._target_=lab.Log +callbacks.log.file=out"])
def test_a_log_that_grows_during_the_sweep_changes_no_key(settings):
    before, after = keys_for_contents(settings, Path("out"), b"one line", b"one line more")
    assert before == after


def test_a_job_runs_again_if_a_file_changes_that_only_a_stacked_edit_or_an_effect_names(tmp_path, monkeypatch):
    Path("edit").mkdir()
    Path("edit/own.yaml").write_text("mobile: {file: d.npy}", encoding="utf-8")
    effects = "effects: {own: {layer: surface, pigments: [{colour: [1, 0, 0], mask: mask.png}]}}"
    Path("effects.yaml").write_text(effects, encoding="utf-8")
    monkeypatch.setenv("TEMPCONS_EFFECTS", str(tmp_path / "effects.yaml"))
    keys = set()
    for number, name in enumerate(["d.npy", "mask.png"] * 2):
        Path(name).write_bytes(bytes(number))
        keys.add(job.code_key(OmegaConf.create({"edit": {"stack": ["own", "freckles"]}}), [tmp_path]))
    assert len(keys) == 4
