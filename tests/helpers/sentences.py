"""Score the parser on a file of sentences: ``python tests/helpers/sentences.py FILE``.

tests/studio/sentences/sentences.tsv describes the format.
"""

import sys
from pathlib import Path

from tempcons.base.settings.catalogue import Catalogue
from tempcons.errors import ConfigError
from tempcons.studio.sentences.parser import parse_text

NAMES = Catalogue().names("edit")


def load(path: Path) -> list[tuple[str, str]]:
    """Return each sentence with its expected edits."""
    lines = [line for line in path.read_text(encoding="utf-8").splitlines() if line and not line.startswith("# ")]
    return [(sentence, expected) for sentence, expected in (line.split("\t") for line in lines)]


def read(sentence: str, expected: str) -> str:
    """Write a sentence's reading like ``expected``: in its order, and with the strengths that it gives."""
    try:
        requests = parse_text(sentence, NAMES).requests
    except ConfigError:
        return "error"
    edits = []
    for request in requests:
        name = request.filter or ("prompt" if request.is_prompt else request.edit)
        has_strength = f"{name}@" in expected or request.strength <= 0
        edits.append(f"{name}@{request.strength:.2g}" if has_strength else name)
    order = expected.split(" + ")
    return " + ".join(sorted(edits, key=lambda edit: order.index(edit) if edit in order else len(order)))


if __name__ == "__main__":
    rows = [(sentence, expected, read(sentence, expected)) for sentence, expected in load(Path(sys.argv[1]))]
    wrong = [f"{sentence}: {edits}, expected {expected}" for sentence, expected, edits in rows if edits != expected]
    print(*wrong, f"{len(rows) - len(wrong)} of {len(rows)} are read right", sep="\n")
