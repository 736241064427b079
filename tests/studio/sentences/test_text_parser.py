"""The table of phrases: what each text means, to a run, to ``tempcons apply`` and to the page."""

import pytest

from tempcons.api import compose
from tempcons.base.settings.cli import CONF
from tempcons.errors import ConfigError
from tempcons.run.arguments import expand_arguments
from tempcons.studio.app.library import Choice, Library
from tempcons.studio.app.tiles import read_text
from tempcons.studio.effects.colours import parse_colour
from tempcons.studio.filters.catalogue import find_filter
from tempcons.studio.sentences.parser import parse_text

pytestmark = pytest.mark.slow

NAMES = [path.stem for path in (CONF / "edit").glob("*.yaml")]
LIBRARY = Library("mobile")
PHRASES = {
    # Several edits.
    "red lipstick and glasses": "lipstick:red + eyeglasses",
    "an old man with a beard": "older + beard",
    "a smiling old woman wearing sunglasses": "smile + older + sunglasses",
    "freckles, green eyes, and a tan": "freckles + eyes:green + tan",
    "a tan and heavy make-up": "tan + heavy_makeup",
    "Make him older. Add glasses!": "older + eyeglasses",
    "blond and curly hair": "hair:blond + prompt 'curly hair'",
    "long, blond hair": "prompt 'long hair' + hair:blond",
    "big glasses": "eyeglasses",
    "a bald man with a goatee": "prompt 'a bald man' + prompt 'goatee'",
    # Negation.
    "an old man without glasses": "older + glasses_off",
    "neither glasses nor a beard": "glasses_off + beard_off",
    "stop wearing glasses": "glasses_off",
    "no more glasses": "glasses_off",
    "give him no beard": "beard_off",
    "remove the big round glasses and the hat": "glasses_off + prompt 'hat' at -1",
    "don't smile": "smile at -1",
    "no make-up": "prompt 'make-up' at -1",
    "older, but don't remove the glasses or the beard": "older",
    "shave the beard without removing the glasses": "beard_off",
    "keep the glasses and add a beard": "beard",
    "curly hair, but keep the beard": "prompt 'curly hair'",
    # Less and more.
    "a less bushy beard": "beard at 0.5",
    "a bushy beard": "beard at 1.5",
    "less beard": "beard_off at 0.5",
    "less old": "younger",
    "less curly hair": "prompt 'curly hair' at -0.5",
    "more freckles": "freckles at 1.5",
    "a bit more lipstick": "lipstick at 1.2",
    "more feminine": "feminine",
    "slightly older": "older at 0.5",
    "a very old man": "older at 1.5",
    "15 years younger": "younger at 0.5",
    "light make-up": "makeup at 0.5",
    # Shades.
    "blond hair": "hair:blond",
    "light brown hair": "hair:light brown",
    "make her hair dark blonde": "hair:dark blond",
    "#a01030 lips": "lipstick:#a01030",
    "thick eyebrows": "brows",
    # Prompts stay whole.
    "black and white hair": "prompt 'black and white hair'",
    "a man with a mustache": "prompt 'a man with a mustache'",
    "5 o'clock shadow": '''prompt "5 o'clock shadow"''',
    "a little girl": "prompt 'a little girl'",
}
REFUSED = {
    "don't remove the glasses": "asks for no change",
    "do not take his glasses off": "asks for no change",
    "don't give him a beard": "asks for no change",
    "don't shave": "asks for no change",
    "a mohawk": "can't be made.*'edit.target=a mohawk'",
    "glasses and a pink mohawk": "'a pink mohawk' can't be made",
    "a man with a tattoo": "tempcons paint",
    "remove the background": "only the head",
}


@pytest.mark.parametrize(("text", "meaning"), PHRASES.items())
def test_the_command_says_how_it_reads_a_text(text, meaning, capsys):
    expand_arguments([f"edit={text}"])
    assert capsys.readouterr().err.splitlines()[0] == f"edit: {text!r} is read as: {meaning}"


@pytest.mark.parametrize("text", PHRASES)
def test_the_page_reads_a_text_as_the_command_does(text):
    _, tiles, _ = read_text(text, [*LIBRARY.tiles.values()], {})
    for request, tile in zip(parse_text(text, NAMES).requests, tiles, strict=True):
        assert tile.is_filter == bool(request.filter) == (LIBRARY.find(Choice(tile.name, 1)) is not None)
        if not tile.is_filter or request.strength != 1:  # its name is parsed again when it is rendered
            [again] = parse_text(tile.name, NAMES).requests
            assert (again.edit, again.strength) == (request.edit.replace(",", ""), request.strength)


def test_every_tile_answers_to_its_label():
    tiles = [*LIBRARY.tiles.values()]
    assert [read_text(tile.label, tiles, {})[1] for tile in tiles] == [[tile] for tile in tiles]


@pytest.mark.parametrize(("text", "message"), REFUSED.items())
def test_what_cannot_be_done_is_refused_before_anything_loads(text, message):
    for form in ("edit={}", "edit=[smile,{}]", "people=[{}:0.5@3x4]"):
        with pytest.raises(ConfigError, match=message):
            expand_arguments([form.format(text)])
    with pytest.raises(ConfigError, match=message):
        read_text(text, [], {})


def test_an_apostrophe_stays_text_in_a_list_of_people():
    config = compose("people=[5 o'clock shadow:0.5+smile:1@10x20,a man's hat:1@30x40]")
    assert [person.edit.name for person in (config, *config.others)] == ["5 o'clock shadow+smile", "a man's hat"]


def test_effects_need_no_text_model():
    config = compose("edit=light brown hair, light make-up and glasses")
    assert [part.name for part in config.generated_parts] == ["eyeglasses"]
    assert config.official_weights() == compose().official_weights()


def test_a_text_is_a_filter_too():
    hair, lipstick = find_filter("light brown hair and more lipstick").layers
    assert (hair.colour > parse_colour("brown", "hair")).all()
    assert lipstick.coats == 1.5
