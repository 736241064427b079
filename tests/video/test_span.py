"""The time range in which an edit is visible."""

import numpy as np
import pytest

from tempcons.errors import ConfigError
from tempcons.video.span import Span

TIMES = np.arange(7.0)


def test_edit_has_full_weight_without_a_time_range():
    assert Span().weights(TIMES).tolist() == [1] * 7


def test_edit_fades_in_and_out_within_its_time_range():
    assert Span(1, 5, 2).weights(TIMES).tolist() == [0, 0, 0.5, 1, 0.5, 0, 0]
    assert Span(None, 4, 2).weights(TIMES).tolist() == [1, 1, 1, 0.5, 0, 0, 0]
    assert Span(2, 4, 0).weights(TIMES).tolist() == [0, 0, 1, 1, 0, 0, 0]


def test_edit_that_is_never_visible_is_rejected():
    with pytest.raises(ConfigError, match="must end after"):
        Span(3, 3)
    with pytest.raises(ConfigError, match=r"0\.00 s to 6\.00 s"):
        Span(9).check(TIMES)


def test_a_time_that_is_rounded_to_milliseconds_means_its_frame():
    weights = Span(0.417, 0.667, 0).weights(np.arange(24) / 24)
    assert np.flatnonzero(weights).tolist() == list(range(10, 16))


@pytest.mark.parametrize(
    ("span", "expected"),
    [
        (Span(1, 5, 10), [0, 0, 0.5, 1, 0.5, 0, 0]),
        (Span(2, 3, 10), [0, 0, 1, 0, 0, 0, 0]),
        (Span(4, None, 10), [0, 0, 0, 0, 0, 0.5, 1]),
        (Span(None, 2, 10), [1, 0.5, 0, 0, 0, 0, 0]),
        (Span(1, 6, 1), [0, 0, 1, 1, 1, 1, 0]),
        (Span(9), [0] * 7),
    ],
)
def test_a_fade_is_shortened_until_a_frame_shows_the_whole_edit(span, expected):
    assert span.within(TIMES).weights(TIMES).tolist() == expected
