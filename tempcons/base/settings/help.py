"""The text of ``--help``. Hydra renders the same template, but takes several times as long to start."""

import sys
from functools import cache
from pathlib import Path

import yaml

from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.folders import CONF


@cache  # Hydra resolves the help at every start
def edits() -> str:
    """List the name and description of every edit, one per line."""
    return "\n".join(f"{name:31}{edit.get('description', '')}" for name, edit in Catalogue().listing("edit").items())


def program() -> str:
    """Return the command that the user called, for use in hints."""
    return "python train.py" if Path(sys.argv[0]).name == "train.py" else "tempcons"


def help_text() -> str:
    """Fill in the template of ``conf/hydra/help``."""
    parts = yaml.safe_load((CONF / "hydra" / "help" / "tempcons.yaml").read_bytes())
    paths = sorted(path.relative_to(CONF).as_posix() for path in CONF.glob("**/"))
    options = {group: Catalogue().names(group) for group in paths if not group.startswith((".", "hydra"))}
    groups = "".join(f"{group}: {', '.join(names)}\n" for group, names in options.items() if names)
    text: str = parts["template"].replace("$APP_CONFIG_GROUPS", groups)
    for name in ("header", "footer"):
        text = text.replace(f"${{hydra.help.{name}}}", parts[name])
    return text.replace("${edits:}", edits()).replace("${program:}", program())
