"""Edits as they are asked for on the command line."""

import importlib.util
import re

import pytest
from composed import parsed

from tempcons.editing.edit import changes_of, tell_of_worn
from tempcons.errors import ConfigError, WeightsError
from tempcons.results import Span


def test_a_strength_is_a_factor_of_the_usual_one():
    config = parsed("family=ffhq", "edit=eyeglasses", "edit.strength=2").edit
    assert (config.strength, config.source_for("ffhq").strength) == (2.0, 0.15)
    assert config.official_weights("ffhq") == ["styleclip-eyeglasses"]
    assert parsed("edit=eyeglasses").edit.official_weights("mobile") == []


def test_a_stack_names_edits_with_their_strengths():
    config = parsed("edit=stack", "edit.stack=[direction:-1,nada_sketch,smile:0.5]", "+edit.file=README.md")
    parts = {part.name: (part.strength, part.file) for part in config.edit.parts}
    assert parts == {"nada_sketch": (1.0, None), "direction": (-1.0, "README.md"), "smile": (0.5, None)}
    assert next(iter(parts)) == "nada_sketch"  # it brings its own generator
    assert (config.edit.name, config.edit.domain) == ("direction+nada_sketch+smile", "out")


def test_texts_stand_among_names():
    smile, hat = parsed("edit=stack", "edit.stack=[smile,a red hat:0.5]").edit.parts
    assert (hat.name, hat.target, hat.strength) == ("a red hat", "a red hat", 0.5) and smile.name == "smile"
    assert hat.official_weights("mobile") == ["siglip-text", "siglip-pieces"]
    assert parsed("edit=words", "edit.target=bald").edit.name == "bald"


@pytest.mark.parametrize(
    ("edits", "part"), [("eyeglasses", "eyes"), ("eyeglasses,beard", "face"), ("smile,older", "head")]
)
def test_several_edits_change_the_largest_of_their_parts(edits: str, part: str):
    assert changes_of(parsed(f"edit.stack=[{edits}]", "edit=stack").edit, "mobile")["part"] == part


@pytest.mark.parametrize("family", ["mobile", "ffhq"])
@pytest.mark.parametrize(
    ("settings", "glasses"),
    [
        (["edit=eyeglasses"], "on"),
        (["edit=eyeglasses", "edit.strength=-1"], "off"),
        (["edit=glasses_off"], "off"),
        (["edit=stack", "edit.stack=[glasses_off,sunglasses]"], "on"),
        (["edit=smile"], None),
    ],
)
def test_glasses_come_or_go(settings: list[str], glasses: str | None, family: str):
    assert changes_of(parsed(*settings).edit, family)["glasses"] == glasses


def test_an_edit_has_a_beginning_and_an_end():
    assert parsed("edit=smile").edit.span == Span()
    given = "edit.from=2s", "edit.to=1:05", "edit.fade=0.25"
    assert parsed("edit=smile", *given).edit.span == Span(2, 65, 0.25)
    assert parsed("edit=stack", "edit.stack=[smile,beard]", *given).edit.span == Span(2, 65, 0.25)


@pytest.mark.parametrize("given", ["edit.from=soon", "edit.fade=-1s", "edit.to=nan", "edit.from=-1"])
def test_what_is_no_time_is_refused_by_name(given):
    with pytest.raises(ConfigError, match=re.escape(given.split("=")[0])):
        parsed(given)


def test_without_the_package_the_extra_is_named(monkeypatch):
    find = importlib.util.find_spec
    monkeypatch.setattr(importlib.util, "find_spec", lambda name: None if name == "open_clip" else find(name))
    with pytest.raises(WeightsError, match=re.escape("pip install 'tempcons[clip]'")):
        parsed("edit=nada_text").official_weights()


def test_who_wears_glasses_gets_other_ones_and_a_hat_stays():
    on, off = (changes_of(parsed(f"edit={name}").edit, "mobile", ["glasses"]) for name in ("sunglasses", "glasses_off"))
    assert (on["glasses"], off["glasses"], on["spares_hat"]) == ("other", "off", False)
    assert changes_of(parsed("edit=older").edit, "mobile", ["hat"])["spares_hat"]


def test_lips_are_spared_by_a_beard_unless_another_edit_moves_them():
    edits = (
        ["edit=beard"],
        *(["edit=stack", f"edit.stack=[beard,{other}]"] for other in ("older", "eyeglasses", "smile")),
    )
    edits += ["edit=beard", "edit.strength=-1"], ["edit=eyeglasses"]
    assert [changes_of(parsed(*one).edit, "mobile")["spares_lips"] for one in edits] == [True] * 3 + [False] * 3
    assert not changes_of(parsed("edit=older").edit, "mobile", ["beard"])["spares_lips"]


def test_the_log_says_what_a_hat_and_a_beard_mean_for_an_edit(caplog):
    caplog.set_level("INFO", "tempcons")
    tell_of_worn(parsed("edit=older").edit, "mobile", [])
    tell_of_worn(parsed("edit=smile").edit, "mobile", ["hat", "beard"])
    assert not caplog.text
    tell_of_worn(parsed("edit=older").edit, "mobile", ["hat", "beard"])
    assert "stitch.region=head" in caplog.text and "the generator's" in caplog.text
