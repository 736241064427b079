"""Sentences as people type them get the edits that exist, and a note on the rest. The sentences are model-written."""

from pathlib import Path

import pytest
from sentences import NAMES, load, read

from tempcons.api import compose
from tempcons.errors import ConfigError
from tempcons.run.arguments import expand_arguments
from tempcons.studio.app.library import Choice, Library
from tempcons.studio.app.tiles import read_text
from tempcons.studio.filters.catalogue import find_filter, is_filter_name
from tempcons.studio.sentences.parser import parse_text
from tempcons.studio.sentences.vocabulary import NEAREST

pytestmark = pytest.mark.slow

SENTENCES = load(Path(__file__).with_name("sentences.tsv"))
LIBRARY = Library("mobile")


@pytest.mark.parametrize(("sentence", "expected"), SENTENCES)
def test_a_sentence_is_read_right(sentence, expected):
    assert read(sentence, expected) == expected


@pytest.mark.parametrize("sentence", [sentence for sentence, expected in SENTENCES if expected != "error"])
def test_a_tile_means_what_its_part_of_the_sentence_does(sentence):
    _, tiles, _ = read_text(sentence, [*LIBRARY.tiles.values()], {})
    for request, tile in zip(parse_text(sentence, NAMES).requests, tiles, strict=True):
        assert tile.is_filter == bool(request.filter) == (LIBRARY.find(Choice(tile.name, 1)) is not None)
        if not tile.is_filter or request.strength != 1:  # its name is parsed again when it is rendered
            [again] = parse_text(tile.name, NAMES).requests
            assert (again.edit, again.filter) == (request.edit, request.filter)
            assert again.strength == pytest.approx(request.strength, abs=0.01)


@pytest.mark.parametrize(
    ("sentence", "parts"),
    [
        ("change hair color to red", [("red hair", 1)]),
        ("change eye color to blue", [("blue eyes", 1)]),
        ("turn him into a zombie", [("nada_zombie", 1)]),
        ("make him 60 years old", [("older", 1)]),
        ("black glasses", [("eyeglasses", 1)]),
        ("blonde hair instead of brown hair", [("blond hair", 1)]),
        ("blond hiar", [("blond hair", 1)]),
        ("replace his glasses with sunglasses", [("sunglasses", 1)]),
        ("add a beard remove glasses", [("beard", 1), ("glasses_off", 1)]),
        ("smile no glasses", [("smile", 1), ("glasses_off", 1)]),
        ("(green hair:1.2)", [("green hair", 1.2)]),
        ("blond hair:0.8, beard:1.2", [("blond hair", 0.8), ("beard", 1.2)]),
        ("red hair,beard,8k", [("red hair", 1), ("beard", 1)]),
        ("beard, photorealistic, 8k, highly detailed", [("beard", 1)]),
    ],
)
def test_a_run_needs_no_text_model_for_known_edits(sentence, parts):
    config = compose(f"edit={sentence}")
    assert [(part.name, part.strength) for part in config.edit.parts] == parts
    assert not [name for name in config.official_weights() if "siglip" in name]


@pytest.mark.parametrize(
    ("sentence", "notes"),
    [
        ("please change her hair color to red", []),
        ("beard, photorealistic, 8k, highly detailed", ["ignored: 'photorealistic', '8k', 'highly detailed'"]),
        ("huge purple glasses for the party", ["ignored: 'huge purple', 'party'"]),
        ("blond hiar", ["'hiar' is taken for 'hair'"]),
        (
            "give her curly hair",
            [
                "'curly hair' is no known edit, so it is tried as a raw prompt, which may not work; "
                "the nearest known edits: blond hair, red hair, grey hair"
            ],
        ),
    ],
)
def test_the_command_names_what_it_ignored_corrected_or_only_tries(sentence, notes, capsys):
    expand_arguments([f"edit={sentence}"])
    assert capsys.readouterr().err.splitlines()[1:] == [f"edit: {note}" for note in notes]


def test_every_edit_that_is_offered_for_a_raw_prompt_is_known():
    for offer in set(NEAREST.values()):
        requests = parse_text(offer, NAMES).requests
        assert all(request.filter or request.edit in NAMES for request in requests), offer


def test_apply_reads_sentences_too(caplog):
    caplog.set_level("INFO")
    assert find_filter("change hair color to red, 8k").name == "hair:red"
    assert "ignored: '8k'" in caplog.text
    assert find_filter("(green hair:1.2)").name == "green hair 120 percent"
    assert find_filter("hair: red, eyes: blue").name == "hair:red+eyes:blue"
    assert not is_filter_name("old holiday clips")
    with pytest.raises(ConfigError, match="strength 9; give one above 0 and up to 3"):
        find_filter("(beard:9)")
    with pytest.raises(ConfigError, match=r"nearest known edits: blond hair.*only a run tries it"):
        find_filter("give her curly hair")
    with pytest.raises(ConfigError, match=r"is a style.*restyle one keyframe"):
        find_filter("anime style")
