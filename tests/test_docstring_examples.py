"""Runs the examples in the docstrings of the public names. Lines that need a whole run are only compiled."""

import doctest

import pytest

import tempcons


@pytest.mark.parametrize("name", tempcons.__all__)
def test_each_public_name_has_an_example_that_works(name, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    test = doctest.DocTestParser().get_doctest(getattr(tempcons, name).__doc__, {"__name__": __name__}, name, None, 0)
    assert test.examples
    for example in test.examples:
        compile(example.source, name, "single")
    assert not doctest.DocTestRunner(verbose=False).run(test).failed
