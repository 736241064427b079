"""Text files are opened with an explicit encoding: Windows' default isn't UTF-8.

Ruff's PLW1514 covers ``open`` and paths whose type it can infer; this covers the methods of all other paths.
"""

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest

ROOT = Path(__file__).parent.parent
# Position of the encoding among the arguments of pathlib's methods.
ENCODING_INDEX = {"read_text": 0, "write_text": 1, "open": 2}


def calls_without_encoding(source: str) -> Iterator[ast.Call]:
    """Calls of ``read_text``, ``write_text``, and ``open`` in a text mode, that leave the encoding to the locale."""
    for call in ast.walk(ast.parse(source)):
        if not isinstance(call, ast.Call) or not isinstance(call.func, ast.Attribute):
            continue
        name = call.func.attr
        if name not in ENCODING_INDEX or len(call.args) > ENCODING_INDEX[name]:
            continue
        if all(keyword.arg != "encoding" for keyword in call.keywords) and (name != "open" or is_text_mode(call)):
            yield call


def is_text_mode(call: ast.Call) -> bool:
    """Whether a call of a method ``open`` is pathlib's in a text mode; those of PyAV and Pillow take a file first."""
    if not call.args:
        return not call.keywords
    modes = [call.args[0].body, call.args[0].orelse] if isinstance(call.args[0], ast.IfExp) else call.args[:1]
    return any(isinstance(mode, ast.Constant) and set(str(mode.value)) <= set("rwaxt+") for mode in modes)


@pytest.mark.parametrize(
    ("source", "count"),
    [
        ("(a / 'b').read_text(); a.write_text('b'); a.open(); a.open('w'); a.open('a' if b else 'w')", 5),
        ("a.read_text('utf-8'); a.write_text('b', encoding='utf-8'); a.open('rb'); av.open(a, 'w')", 0),
    ],
)
def test_a_missing_encoding_is_detected(source, count):
    assert len(list(calls_without_encoding(source))) == count


def test_text_files_are_opened_with_an_encoding():
    paths = [ROOT / "train.py", *(path for name in ("tempcons", "experiments") for path in (ROOT / name).rglob("*.py"))]
    missing = [
        f"{path.relative_to(ROOT)}:{call.lineno}"
        for path in paths
        for call in calls_without_encoding(path.read_text(encoding="utf-8"))
    ]
    assert not missing
