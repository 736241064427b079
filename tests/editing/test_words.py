"""Edits in words, with a function from codes to features that is known."""

import pytest
import torch
from composed import parsed

from tempcons.editing import words
from tempcons.editing.words import FARTHEST, GOAL, LEAST, LinearTextModel, load_change
from tempcons.weights import assets, registry
from tempcons.weights.assets import save_asset

LEVELS, WIDTH = (2, 6), 4  # rows of the codes, and their width
MUSTACHE, HAT = torch.eye(4)[:2]  # features, of which the last is in no face


@pytest.fixture(autouse=True)
def function(tmp_path, monkeypatch):
    """The first level's first number is seen as a mustache, the second level's second as a hat."""
    slope = torch.zeros(2, WIDTH, 3)
    slope[0, 0, 0] = slope[1, 1, 1] = 1
    tensors = {
        "mean": torch.zeros(WIDTH),
        "basis": torch.eye(WIDTH),
        "axes": torch.eye(4)[:, :3],
        "spread": torch.ones(3),
    }
    save_asset(tmp_path / "words.safetensors", tensors | {"slope": slope}, "words", {"levels": LEVELS, "ease": (1, 1)})
    monkeypatch.setattr(assets, "ASSETS", tmp_path)
    monkeypatch.setattr(words, "text_change", lambda source, target: MUSTACHE)
    monkeypatch.setattr(registry, "record", lambda name: {"name": name})


def test_codes_change_until_the_text_is_true_and_nowhere_else():
    codes = torch.zeros(3, 8, WIDTH)
    change, _ = load_change("a man", "a man with a mustache", backwards=False)
    expected = torch.zeros(8, WIDTH)
    expected[:2, 0] = GOAL
    torch.testing.assert_close(change(codes), expected)
    torch.testing.assert_close(LinearTextModel().change(codes, HAT)[:, 1], torch.tensor([0.0] * 2 + [GOAL] * 6))


def test_what_is_already_true_changes_little():
    codes = torch.zeros(3, 8, WIDTH)
    codes[:, :2, 0] = GOAL
    assert load_change("a man", "a mustache", backwards=False)[0](codes)[0, 0].item() == pytest.approx(LEAST)
    codes[:, :2, 0] = 0.5
    forwards, backwards = (load_change("a man", "a mustache", way)[0](codes)[0, 0].item() for way in (False, True))
    assert forwards == pytest.approx(GOAL - 0.5) and backwards == pytest.approx(GOAL + 0.5)


def test_codes_go_no_farther_than_faces_bear():
    codes = torch.full((3, 8, WIDTH), -10.0)
    assert load_change("a man", "a mustache", backwards=False)[0](codes)[0, 0].item() == pytest.approx(FARTHEST)


@pytest.mark.parametrize(
    ("text", "strange", "is_seen"),
    [
        ("curly hair", 1, True),
        ("a parrot", 9, False),
        ("blue curly hair", 1, False),
        ("blue eyes and blond hair", 1, True),
    ],
)
def test_a_text_that_faces_hardly_show_is_said_to_be_one(text, strange, is_seen, monkeypatch, caplog):
    monkeypatch.setattr(words, "text_change", lambda source, target: torch.tensor([1.0, 0, 0, strange]))
    words.log_prompts(parsed("edit=words", f"edit.target='{text}'").edit, "mobile")
    assert ("edit=nada_text 'edit.target=" in caplog.text) != is_seen
