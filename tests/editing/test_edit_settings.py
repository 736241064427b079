"""Edit settings as given on the command line."""

import importlib.util
import re

import pytest
from composed import parsed

from tempcons.errors import ConfigError, WeightsError
from tempcons.video.span import Span

pytestmark = pytest.mark.settings


def test_strength_multiplies_the_default_strength():
    config = parsed("family=ffhq", "edit=eyeglasses", "edit.strength=2").edit
    assert (config.strength, config.single.strength) == (2.0, 0.15)
    assert config.official_weights() == ["styleclip-eyeglasses"]
    assert parsed("edit=eyeglasses").edit.official_weights() == []


def test_a_stack_names_edits_with_their_strengths():
    config = parsed("edit=stack", "edit.stack=[direction:-1,nada_sketch,smile:0.5]", "+edit.file=README.md")
    parts = {part.name: (part.strength, part.editor.file) for part in config.edit.parts}
    assert parts == {"nada_sketch": (1.0, None), "direction": (-1.0, "README.md"), "smile": (0.5, None)}
    assert next(iter(parts)) == "nada_sketch"  # it brings its own generator
    assert (config.edit.name, config.edit.domain) == ("direction+nada_sketch+smile", "out")


def test_a_stack_mixes_names_and_text_prompts():
    smile, hat = parsed("edit=stack", "edit.stack=[smile,a red hat:0.5]").edit.parts
    assert (hat.name, hat.target, hat.strength) == ("a red hat", "a red hat", 0.5)
    assert smile.name == "smile"
    assert hat.official_weights() == ["siglip-text", "siglip-pieces"]
    assert parsed("edit=words", "edit.target=bald").edit.name == "bald"


def test_from_to_and_fade_set_the_span():
    assert parsed("edit=smile").edit.span == Span()
    given = "edit.from=2s", "edit.to=1:05", "edit.fade=0.25"
    assert parsed("edit=smile", *given).edit.span == Span(2, 65, 0.25)
    assert parsed("edit=stack", "edit.stack=[smile,beard]", *given).edit.span == Span(2, 65, 0.25)


@pytest.mark.parametrize("given", ["edit.from=soon", "edit.fade=-1s", "edit.to=nan", "edit.from=-1"])
def test_an_invalid_time_is_refused_with_its_setting_named(given):
    with pytest.raises(ConfigError, match=re.escape(given.split("=")[0])):
        parsed(given)


def test_a_missing_clip_package_names_the_extra_to_install(monkeypatch):
    find = importlib.util.find_spec
    monkeypatch.setattr(importlib.util, "find_spec", lambda name: None if name == "open_clip" else find(name))
    with pytest.raises(WeightsError, match=re.escape("pip install 'tempcons[clip]'")):
        parsed("edit=nada_text").official_weights()
