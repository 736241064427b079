"""The time that a whole run still takes, in its log."""

import logging
import re
import time

import pytest

from tempcons.runtime.time_left import Part, TimeLeftLog, like_the_demo

PARTS = [Part(name, name, f"{name}: done", 600) for name in "abc"]


def minutes_told(caplog, file, is_usual=True, step_s=600):
    caplog.clear()
    with caplog.at_level(logging.INFO), TimeLeftLog(PARTS, 72, file, is_usual):
        for number, part in enumerate(PARTS, start=1):
            record = {"msg": part.mark, "levelno": logging.INFO, "created": time.time() + number * step_s}
            logging.getLogger("tempcons.cache").handle(logging.makeLogRecord(record))
    return [int(found) for found in re.findall(r"about (\d+) minutes", caplog.text)]


def test_it_is_told_at_the_start_and_falls(tmp_path, caplog):
    assert minutes_told(caplog, tmp_path / "seconds.json") == [30, 20, 10]


def test_an_unusual_run_is_told_once_one_like_it_was_timed(tmp_path, caplog):
    assert minutes_told(caplog, tmp_path / "seconds.json", False, 120) == []
    assert minutes_told(caplog, tmp_path / "seconds.json", False, 120) == [6, 4, 2]


def test_a_stopped_run_teaches_nothing(tmp_path, caplog):
    with caplog.at_level(logging.INFO), pytest.raises(KeyboardInterrupt), TimeLeftLog(PARTS, 72, tmp_path / "s", True):
        logging.getLogger("tempcons.cache").info("a: done")
        raise KeyboardInterrupt
    assert not (tmp_path / "s").exists() and not logging.getLogger("tempcons").handlers


def test_larger_frames_are_expected_to_take_longer_and_smaller_ones_as_long_as_the_demos() -> None:
    assert like_the_demo(100, (360, 640)) == like_the_demo(100, (90, 160)) == 100
    assert 100 < like_the_demo(100, (720, 1280)) < like_the_demo(100, (1080, 1920)) < 200
