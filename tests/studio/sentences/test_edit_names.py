"""Everyday names and negations lead to the named edits; texts that can't be read are refused."""

import json
import time

import pytest

import tempcons
from tempcons.api import compose
from tempcons.editing.config import EditConfig
from tempcons.editing.parse import parse_stack
from tempcons.errors import ConfigError
from tempcons.networks.weights import registry
from tempcons.run.arguments import expand_arguments
from tempcons.run.preflight import fetch_files
from tempcons.studio.prompts import checks as prompts, text_model as words

pytestmark = pytest.mark.slow

NAMED = {
    "eyeglasses": "glasses; Glasses; add glasses; put on a pair of glasses; wearing spectacles; eye glasses; "
    "a person with glasses",
    "glasses_off": "remove glasses; no glasses; take his glasses off; Take off the sunglasses!; without glasses; "
    "a man without glasses; a woman with no glasses; not wearing glasses; no_glasses; remove the man's round glasses",
    "beard_off": "no beard; shave; shave his beard; shave off the beard; clean-shaven; beardless; beard removed; "
    "get rid of the facial hair; remove the moustache; no beard or mustache",
    "sunglasses": "dark glasses",
    "beard": "bearded; give him a beard",
    "smile": "Smile; smiling; make her smile",
    "younger": "young; make me look younger; less old; de-age; a young person; 30 years younger",
    "surprised": "surprise; a surprised face",
}


def stacked(*texts: str) -> EditConfig:
    return parse_stack(texts, "mobile")


@pytest.mark.parametrize(("name", "text"), [(name, text) for name in NAMED for text in NAMED[name].split("; ")])
def test_everyday_names_and_negations_resolve_to_edits(name, text):
    assert expand_arguments([f"edit={text}"]) == [f"edit={name}"]
    assert [(part.name, part.strength) for part in stacked(f"{text}:0.5").parts] == [(name, 0.5)]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("stop smiling", [("smile", -1)]),
        ("no lipstick", [("lipstick", -1)]),
        ("remove glasses and beard", [("glasses_off", 1), ("beard_off", 1)]),
        ("no glasses and a beard", [("glasses_off", 1), ("beard", 1)]),
        ("remove the glasses and smile", [("glasses_off", 1), ("smile", 1)]),
        ("curly hair, no beard", [("curly hair", 1), ("beard_off", 1)]),
        ("an old man without glasses", [("older", 1), ("glasses_off", 1)]),
    ],
)
def test_other_negations_become_a_stack(text, expected):
    assert [(part.name, part.strength) for part in compose(f"edit={text}").edit.parts] == expected


@pytest.mark.parametrize(
    ("text", "part"), [("15 years older", ("older", 0.5)), ("make her 45 years younger", ("younger", 1.5))]
)
def test_years_set_the_strength_of_age(text, part):
    assert [(part.name, part.strength) for part in compose(f"edit={text}").edit.parts] == [part]


@pytest.mark.parametrize(
    "text",
    [
        "a big nose",
        "black and white hair",
        "a woman",
        "off-white hair",
        "looking away",
    ],
)
def test_a_description_stays_a_text(text):
    assert expand_arguments([f"edit={text}"]) == [f"edit.target={text}", "edit=words"]


def test_next_to_a_source_an_everyday_name_is_the_target():
    assert expand_arguments(["edit.source=young", "edit=old"])[1:] == ["edit.target=old", "edit=words"]


def test_everyday_names_resolve_in_sweeps_and_for_people():
    assert expand_arguments(["-m", "edit=glasses,no beard,smile"]) == ["-m", "edit=eyeglasses,beard_off,smile"]
    config = compose("people=[glasses,no beard]")
    assert [person.edit.name for person in (config, *config.others)] == ["eyeglasses", "beard_off"]


@pytest.fixture
def tokenizer_only(tmp_path, monkeypatch):
    """A weights folder with a tokenizer that knows a to z and é; the network can't be fetched."""
    monkeypatch.setenv("TEMPCONS_CACHE", str(tmp_path))
    monkeypatch.setenv("TEMPCONS_OFFLINE", "1")
    path = registry.entry("siglip-pieces").path
    path.parent.mkdir(parents=True)
    pieces = [["<pad>", 0], ["</s>", 0], ["<unk>", 0], *([letter, -1] for letter in "▁éabcdefghijklmnopqrstuvwxyz")]
    path.write_text(json.dumps({"model": {"vocab": pieces}}, ensure_ascii=False), encoding="utf-8")
    words.vocabulary.cache_clear()
    yield
    words.vocabulary.cache_clear()


@pytest.mark.parametrize("form", ["edit={}", "edit=[smile,{}]"])
@pytest.mark.parametrize("text", ["戴眼镜", "😎", "curly hair 🥰", "борода", "tóc xoăn", "..."])
def test_what_the_tokenizer_does_not_know_is_refused_before_the_download(text, form, tokenizer_only):
    with pytest.raises(ConfigError, match=r"tokenizer doesn't know .+; write the text in English"):
        fetch_files(compose(form.format(text)))


def test_known_accents_are_read_and_an_unread_end_is_announced(tokenizer_only, monkeypatch, caplog):
    monkeypatch.setattr(prompts, "is_renderable", lambda part: True)
    edit = stacked("Beyoncé's “look”", "Beyonce\u0301")
    for part in edit.parts:
        part.check_texts()
        part.log_texts()
    assert "first 63 tokens" not in caplog.text
    stacked("long " * 20 + "hair").parts[0].log_texts()
    assert "first 63 tokens" in caplog.text


def test_a_negation_in_an_explicit_target_is_warned_of(monkeypatch, caplog):
    monkeypatch.setattr(prompts, "is_renderable", lambda part: True)
    compose("edit.target=no beard").edit.log_texts()
    assert "'edit=no beard' resolves it" in caplog.text


@pytest.mark.parametrize("form", ["{}", "edit.target={}", "edit.source={}", "edit.stack=[smile,{}]", "people=[{}]"])
def test_a_text_of_a_megabyte_is_refused_at_once(form):
    began = time.process_time()
    with pytest.raises(ConfigError, match=r"has 1,000,0\d\d characters, the limit is (1|20),000"):
        tempcons.edit("talk.mp4", form.format("long hair " * 100_000))
    assert time.process_time() - began < 2


def test_the_limit_holds_for_each_text_of_a_list():
    assert stacked("a " * 499 + "ox").parts[0].target.endswith("ox")
    with pytest.raises(ConfigError, match="1,001 characters, the limit is 1,000"):
        stacked("smile", "a " * 499 + "hat")


def test_an_unreadable_prompt_gets_its_error_and_no_advice(capsys):
    with pytest.raises(ConfigError, match="tokenizer doesn't know"):
        compose("edit=戴眼镜")
    assert capsys.readouterr().err == ""
