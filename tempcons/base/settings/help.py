"""The parts of ``--help`` that its template in ``conf/hydra/help`` can't know."""

import sys
from functools import cache
from pathlib import Path

from tempcons.base.settings.catalogue import Catalogue


@cache  # Hydra resolves the help at every start
def edits() -> str:
    """List the name and description of every edit, one per line."""
    return "\n".join(f"{name:31}{edit.get('description', '')}" for name, edit in Catalogue().listing("edit").items())


def program() -> str:
    """Return the command that the user called, for use in hints."""
    return "python train.py" if Path(sys.argv[0]).name == "train.py" else "tempcons"
