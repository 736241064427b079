"""A dry run on a machine without any of the published files."""

import re

import pytest
from command_line import train

from tempcons.networks.weights import registry

pytestmark = pytest.mark.slow


@pytest.fixture
def dry_run(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv(registry.CACHE_VARIABLE, str(tmp_path / "downloads"))
    monkeypatch.setenv("TORCH_HOME", str(tmp_path))
    monkeypatch.setattr(
        "tempcons.networks.weights.fetch.fetch", lambda names: pytest.fail(f"it downloads {list(names)}")
    )
    return lambda *settings: train(["--dry-run", f"output.cache={tmp_path / 'cache'}", *settings], capsys)


@pytest.mark.parametrize(
    ("settings", "further"),
    [
        (["edit=smile"], set()),
        (["edit=words", "edit.target=a rococo wig"], {"siglip-text", "siglip-pieces", "siglip-image"}),
        (["edit=words", "edit.target=a café wig", "phase=both"], {"siglip-text", "siglip-pieces"}),
        (["metrics.identity=true"], {"facenet-vggface2"}),
    ],
)
def test_it_downloads_nothing_and_names_what_a_run_would(dry_run, tmp_path, settings, further):
    ended = dry_run(*settings)
    names = set(re.findall(r"a run would download ([\w-]+):", ended.out))
    assert ended.code == 0
    assert names >= {"mobilestylegan-ffhq", "demo-clip", "face-mesh", "face-detector", "alexnet"}
    assert {name for name in names if name.startswith(("siglip", "facenet"))} == further
    assert not (tmp_path / "downloads").exists()


def test_files_that_a_run_does_not_fetch_are_still_an_error(dry_run):
    ended = dry_run("family=ffhq", "edit=eyeglasses")
    assert ended.code == 1
    assert re.search("missing: .*stylegan2-ada-ffhq", ended.err)
