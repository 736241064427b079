"""What a text prompt is taken to be about."""

import pytest

from tempcons.compositing.settings import SurfaceConfig
from tempcons.errors import ConfigError
from tempcons.studio.effects.retouch import Retouch
from tempcons.studio.sentences.parser import retouches_for_prompt
from tempcons.studio.sentences.scope import scope_of


@pytest.mark.parametrize(
    ("text", "retouch"),
    [
        ("blond hair", Retouch("hair", colour="blond")),
        ("A woman with dark red hair.", Retouch("hair", colour="dark red")),
        ("dye her hair blue", Retouch("hair", colour="blue")),
        ("a redhead", Retouch("hair", colour="red")),
        ("red lipstick", Retouch("lipstick", colour="red")),
        ("lipstick", Retouch("lipstick")),
        ("curly hair", None),
        ("long blond hair", None),
        ("full lips", None),
    ],
)
def test_a_colour_of_hair_or_lips_needs_no_generator(text, retouch):
    assert retouches_for_prompt(text) == ((retouch,) if retouch else ())


@pytest.mark.parametrize(
    ("text", "kinds"),
    [
        ("a woman with heavy make-up", ["eye_makeup", "blush", "lipstick"]),
        ("add freckles", ["freckles"]),
        ("make him look sad", ["sad"]),
        ("a chubby face", ["chubby"]),
        ("close her eyes", ["closed_eyes"]),
        ("a tanned person", ["tan"]),
        ("a sad clown", []),
        ("thin lips", []),
        ("freckles and curly hair", []),
    ],
)
def test_a_retouch_takes_a_prompt_only_if_it_does_all_that_is_asked(text, kinds):
    assert [retouch.kind for retouch in retouches_for_prompt(text)] == kinds


def test_a_retouch_refuses_an_unknown_colour():
    with pytest.raises(ConfigError, match="not a colour for hair"):
        Retouch("hair", colour="curly")


@pytest.mark.parametrize(
    ("text", "region", "keep_tone"),
    [
        ("a man with a mustache", "moustache", True),
        ("facial hair", "beard", True),
        ("eye shadow", "eyes", True),
        ("thick eyebrows and full lips", "face", True),
        ("pale skin", "face", False),
    ],
)
def test_a_surface_stays_in_the_region_that_its_prompt_names(text, region, keep_tone):
    assert not scope_of(text).needs_replacement
    assert scope_of(text).confine(SurfaceConfig()) == SurfaceConfig(region=region, keep_tone=keep_tone)


def test_only_a_prompt_about_nothing_but_hair_spares_the_face():
    assert all(scope_of(text).only_part == "hair" for text in ["a bald man", "long curly hair", "a person with a hat"])
    assert not any(
        scope_of(text).only_part == "hair" for text in ["an old man with long hair", "a woman", "facial hair"]
    )
