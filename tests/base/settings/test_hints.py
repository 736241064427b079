"""What the command line suggests for a setting that it can't take, and what it tells of itself."""

import pytest
from command_line import train

from tempcons.errors import ConfigError
from tempcons.run.arguments import compose

pytestmark = pytest.mark.settings


@pytest.mark.parametrize(
    ("setting", "hint"),
    [
        ("recipe.lambda_r=100", "did you mean lambda_r"),
        ("clip=talk.mp4", "clip.path=talk.mp4"),
        ("clip=videos/talk.mp4", "clip.path=videos/talk.mp4"),
        ("edit.strenght=1", "did you mean strength"),
    ],
)
def test_a_hint_names_what_was_meant(setting, hint):
    with pytest.raises(ConfigError, match=hint):
        compose([setting])


@pytest.mark.parametrize("part", ["job", "hydra"])
def test_settings_are_printed(part, capsys):
    ended = train(["--cfg", part], capsys)
    assert ended.code == 0
    assert ("lambda_r: 20.0" if part == "job" else "launcher:") in ended.out


@pytest.mark.parametrize(
    ("settings", "alpha"),
    [
        (["edit=eyeglasses", "recipe=paper"], "alpha: 0.12"),
        (["edit=smile", "alpha=0.7"], "alpha: 0.7"),
        (["edit=direction", "recipe=paper"], "alpha: 0.04"),  # its file isn't named yet
    ],
)
def test_printed_settings_are_those_that_count(settings, alpha, capsys):
    assert alpha in train(["--cfg", "job", *settings], capsys).out.splitlines()


def test_help_describes_the_edits(capsys):
    assert "dark glasses" in train(["--help"], capsys).out
