"""Components follow the rules of ``hydra.utils.instantiate``, and their errors name the setting."""

import pickle
from fractions import Fraction

import pytest
from hydra.utils import instantiate

from tempcons.base.settings.components import Component
from tempcons.errors import ConfigError

pytestmark = pytest.mark.settings

HALF = {"_target_": "fractions.Fraction", "_args_": [1, 2]}
KEYWORDS = {"_target_": f"{__name__}.keywords"}


def keywords(**arguments):
    return arguments


@pytest.mark.parametrize(
    "values",
    [
        HALF,
        HALF | {"_args_": [HALF], "denominator": 3},
        {"_target_": "textwrap.indent", "_args_": ["text"], "prefix": "> "},
        {"_target_": "builtins.dict", "half": HALF},
        KEYWORDS | {"parts": {"first": HALF, "others": [HALF, {"last": HALF}]}},
        KEYWORDS | {"_recursive_": False, "incomplete": {"_target_": "textwrap.indent"}},
    ],
)
def test_a_component_is_what_hydra_builds_from_the_same_settings(values):
    assert Component(values, "part").build() == instantiate(values, _convert_="all")


def test_a_partial_component_can_be_sent_to_another_process():
    create = Component(HALF | {"_args_": [1], "_partial_": True}, "part").build()
    assert pickle.loads(pickle.dumps(create))(4) == Fraction(1, 4)


@pytest.mark.parametrize("text", ["${oc.env:HOME}", "costs ${", r"\${x}", "???"])
def test_text_is_not_interpolated(text):
    built = Component(KEYWORDS | {"text": text, "inner": {"list": [KEYWORDS | {"text": text}]}}, "part").build()
    assert built == {"text": text, "inner": {"list": [{"text": text}]}}


def test_a_positional_argument_replaces_a_default():
    assert Component(HALF, "part").build(denominator=5) == Fraction(1, 2)


@pytest.mark.parametrize(
    ("wrong", "finding"),
    [({"denominater": 2}, r"no setting part.parts.a\[0\].denominater"), ({"_args_": 1}, "_args_ = 1")],
)
def test_a_mistake_within_a_dictionary_is_found_before_anything_is_built(wrong, finding):
    with pytest.raises(ConfigError, match=finding):
        Component(KEYWORDS | {"parts": {"a": [HALF | wrong]}}, "part").check()


def unchanged(settings):
    return settings


def test_the_runs_settings_reach_a_logger_without_being_built():
    settings = {"part": HALF, "incomplete": {"_target_": "textwrap.indent"}}
    assert Component({"_target_": f"{__name__}.unchanged"}, "logger").build(settings=settings) == settings
