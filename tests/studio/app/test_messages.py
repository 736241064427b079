"""The page's wording of errors and warnings that are written for the command line."""

import logging
from pathlib import Path

import pytest

from tempcons import errors
from tempcons.studio.app.messages import describe_error
from tempcons.studio.app.notes import forward_warnings
from tempcons.studio.sentences.parser import parse_text


def test_messages_depend_on_the_type_and_not_on_the_wording():
    source = Path("/uploads/0a/my {notes}.mp4")
    message = describe_error(errors.UnreadableFileError("clip", "any words"), source)
    assert message.startswith("my {notes}.mp4 can't be opened")
    other = errors.InputError("clip", f"no face in {source}", "try again")
    assert describe_error(other, source) == "no face in my {notes}.mp4; try again"


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("smile:x", "'x' in 'smile:x' is not a strength"),
        ("a tattoo", "'a tattoo' can't be made: the generator renders no drawings on the skin; paint them on a"),
        ("anime style", "and drop it on the page; ready styles: cartoon"),
    ],
)
def test_a_refused_text_keeps_the_remedies_that_work_on_the_page(text, message):
    with pytest.raises(errors.ConfigError) as refusal:
        parse_text(text, ["smile"])
    described = describe_error(refusal.value)
    assert message in described
    assert [word for word in ("=", "edit.", "tempcons", "NAME") if word in described] == []


@pytest.mark.parametrize(
    ("finding", "remedy", "message"),
    [
        ("edit.strength = 9", "use 3 at most; 1 is usual", "strength = 9; use 3 at most; 1 is usual"),
        ("edit.stack: no edit 'smil'", "did you mean smile?", "no edit 'smil'; did you mean smile?"),
        ("can't write to out", "set output.root", "can't write to out"),
        ("'edit.it; a=b' asks for no change", "", "'edit.it; a=b' asks for no change"),
        ("clip.final.MOV may not be read", "", "clip.final.MOV may not be read"),
    ],
)
def test_an_error_loses_its_settings_but_not_the_users_words(finding, remedy, message):
    assert describe_error(errors.ConfigError("config", finding, remedy)) == message


def test_missing_weights_name_no_command():
    message = describe_error(errors.MissingWeightsError("weights", "missing: a", "tempcons weights fetch a"))
    assert message.startswith("A network that this needs can't be downloaded")


@pytest.mark.parametrize(
    ("warning", "notes"),
    [
        ("align: no face in frames 3-5; align.on_missing=interpolate", ["no face in frames 3-5."]),
        ("edit: it may not show; look at it with draft=true, or try again", ["it may not show; try again."]),
        ("it keeps its last good state (min_sharpness=0.8)", ["it keeps its last good state."]),
        ("clip: frames 2 of take=2.mp4 are damaged", ["frames 2 of take=2.mp4 are damaged."]),
        ("clip: to extract another one: ffmpeg -i a.mp4 new.mkv", []),
    ],
)
def test_a_warning_loses_what_needs_the_command_line(warning, notes):
    received = list[str]()
    with forward_warnings(received.append):
        logging.getLogger("tempcons.any").warning(warning)
    assert received == notes
