"""Text prompt edits, with a known linear function from codes to features."""

import pytest
import torch
from composed import parsed

from tempcons.networks.weights import assets, registry
from tempcons.networks.weights.assets import save_asset
from tempcons.studio.prompts import checks as prompts, text_model as words
from tempcons.studio.prompts.text_model import (
    MAX_CHANGE_NORM,
    MIN_SCORE_GAIN,
    TARGET_SCORE,
    LinearTextModel,
    load_change,
)

LEVELS, WIDTH = (2, 6), 4  # rows of the codes, and their width
MUSTACHE, HAT = torch.eye(4)[:2]  # features; no face varies along the last one


@pytest.fixture(autouse=True)
def linear_model(tmp_path, monkeypatch):
    """Install a model in which entry 0 of the first level is a mustache, and entry 1 of the second is a hat."""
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


def test_only_relevant_entries_change_until_the_target_score():
    codes = torch.zeros(3, 8, WIDTH)
    change, _ = load_change("a man", "a man with a mustache", backwards=False)
    expected = torch.zeros(8, WIDTH)
    expected[:2, 0] = TARGET_SCORE
    torch.testing.assert_close(change(codes), expected)
    torch.testing.assert_close(LinearTextModel().change(codes, HAT)[:, 1], torch.tensor([0.0] * 2 + [TARGET_SCORE] * 6))


def test_a_face_that_already_matches_changes_little():
    codes = torch.zeros(3, 8, WIDTH)
    codes[:, :2, 0] = TARGET_SCORE
    assert load_change("a man", "a mustache", backwards=False)[0](codes)[0, 0].item() == pytest.approx(MIN_SCORE_GAIN)
    codes[:, :2, 0] = 0.5
    forwards = load_change("a man", "a mustache", False)[0](codes)[0, 0].item()
    backwards = load_change("a man", "a mustache", True)[0](codes)[0, 0].item()
    assert forwards == pytest.approx(TARGET_SCORE - 0.5)
    assert backwards == pytest.approx(TARGET_SCORE + 0.5)


def test_the_length_of_a_change_is_capped():
    codes = torch.full((3, 8, WIDTH), -10.0)
    assert load_change("a man", "a mustache", backwards=False)[0](codes)[0, 0].item() == pytest.approx(MAX_CHANGE_NORM)


@pytest.mark.parametrize(
    ("text", "off_face", "is_renderable"),
    [
        ("curly hair", 1, True),
        ("a parrot", 9, False),
        ("blue curly hair", 1, False),
        ("blue eyes and blond hair", 1, True),
    ],
)
def test_a_prompt_that_faces_cannot_show_gets_a_warning(text, off_face, is_renderable, monkeypatch, caplog):
    monkeypatch.setattr(prompts, "text_change", lambda source, target: torch.tensor([1.0, 0, 0, off_face]))
    parsed("edit=words", f"edit.target='{text}'", "edit.check_result=false").edit.log_texts()
    assert ("edit=nada_text 'edit.target=" in caplog.text) != is_renderable
