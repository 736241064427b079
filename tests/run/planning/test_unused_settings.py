"""Warnings about an edit's settings that have no effect."""

import pytest

from tempcons.api import compose
from tempcons.compositing.reference_frames import MAX_PER_SCENE
from tempcons.run.planning.unused_settings import warn_of_unused_settings

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("settings", "unused"),
    [
        (f"edit=smile +edit.file={__file__}", "edit.file"),
        (f"edit=direction edit.file={__file__} edit.rows=[1]", ""),
        (f"edit=[direction,smile] +edit.file={__file__}", ""),
        ("edit=nada_sketch +edit.rows=[1] +edit.tinted=true", "edit.rows edit.tinted"),
        ("edit=smile +edit.component=2 +edit.target=ink +edit.rows=[1]", "edit.component edit.target"),
        ("edit=smile edit.ffhq.strength=2 edit.mobile.strength=2", "edit.ffhq.strength"),
        ("edit=smile phase=both edit.from=1s edit.strength=2", "edit.from"),
        ("edit=smile edit.fade=1s", "edit.fade"),
        ("edit=smile edit.fade=1s edit.to=2s +edit.surface.contrast=2", ""),
        ("edit=eyeglasses +edit.surface.contrast=2 +edit.tinted=true", "edit.surface.contrast"),
        ("edit=[eyeglasses,smile] +edit.tinted=true", "edit.tinted"),
        ("edit=nada_text +edit.training.lambda_l2=1 edit.training.steps=2", "edit.training.lambda_l2"),
        ("edit=beard people=[smile] +edit.rows=[1] edit.strength=2", "edit=beard edit.rows"),
        ("people=[smile]", ""),
        ("edit=depp family=ffhq phase=both", ""),
        ("edit=older phase=direct", ""),
        ("edit=bald phase=both", ""),
    ],
)
def test_exactly_the_unused_settings_are_named(settings, unused, caplog):
    config = compose(*settings.split())
    warn_of_unused_settings(config.edit, config.composed, config.phase == "full")
    assert [message.partition(" has no effect: ")[0] for message in caplog.messages] == unused.split()


def test_more_reference_frames_than_a_scene_gets_are_named(caplog):
    assert compose().excerpt_frames == MAX_PER_SCENE
    config = compose("excerpt_frames=72")
    warn_of_unused_settings(config.edit, config.composed, True)
    assert caplog.messages == ["excerpt_frames=72 counts as 10, the most reference frames that a scene gets"]
