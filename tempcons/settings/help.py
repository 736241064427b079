"""The text of ``--help``. Hydra renders the same template, but takes several times as long to start."""

import sys
from functools import cache
from pathlib import Path

import yaml

# conf/ is inside an installed package, and next to the package in a checkout.
PACKAGE = Path(__file__).parents[1]
CONF = next(parent / "conf" for parent in (PACKAGE, PACKAGE.parent) if (parent / "conf").is_dir())


@cache
def edits() -> str:
    """List the name and description of every edit, one per line."""
    loader = getattr(yaml, "CSafeLoader", yaml.SafeLoader)  # Hydra resolves the help at every start
    files = {path.stem: yaml.load(path.read_bytes(), loader) for path in sorted((CONF / "edit").glob("*.yaml"))}
    return "\n".join(f"{name:31}{edit.get('description', '')}" for name, edit in files.items())


def program() -> str:
    """Return the command that the user called, for use in hints."""
    return "python train.py" if Path(sys.argv[0]).name == "train.py" else "tempcons"


def help_text() -> str:
    """Fill in the template of ``conf/hydra/help``."""
    parts = yaml.safe_load((CONF / "hydra" / "help" / "tempcons.yaml").read_bytes())
    options = {group.name: sorted(path.stem for path in group.glob("*.yaml")) for group in sorted(CONF.glob("*/"))}
    groups = "".join(f"{group}: {', '.join(names)}\n" for group, names in options.items() if names)
    text: str = parts["template"].replace("$APP_CONFIG_GROUPS", groups)
    for name in ("header", "footer"):
        text = text.replace(f"${{hydra.help.{name}}}", parts[name])
    return text.replace("${edits:}", edits()).replace("${program:}", program())
