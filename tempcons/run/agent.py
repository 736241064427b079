"""Support for the trials that ``wandb agent`` starts: their form of arguments, and a check of their logger."""

import ast
import logging
import re
from typing import Any

from tempcons.base.settings.nested import flattened, format_value
from tempcons.base.settings.quoting import quoted
from tempcons.networks.training.logger_settings import MODE_ALIASES

log = logging.getLogger(__name__)

# A setting as the agent passes it. Hydra's other flags with values have a hyphen in their names.
ARGUMENT = re.compile(r"(?P<hyphens>--)?(?!(?:cfg|package|info)=)(?P<name>\+*[\w./@]+)=(?P<value>.*)", re.DOTALL)


def agent_overrides(argument: str) -> list[str]:
    """Translate an argument of the agent into Hydra's overrides. Any other argument is kept.

    The agent prints nested parameters as a Python dictionary, so ``--phase2={'steps': 20}`` becomes
    ``phase2.steps=20``. Hydra's own dictionaries have no quotes around their keys.
    """
    if not (match := ARGUMENT.fullmatch(argument)):
        return [argument]
    name, value = match["name"], match["value"]
    if nested := _parse_nested(value):
        settings = flattened(nested, f"{name}.", keep_empty=True)
        return [f"{setting}={format_value(item, _format_scalar)}" for setting, item in settings.items()]
    return [f"{name}={'null' if value == 'None' else value}" if match["hyphens"] else argument]


def warn_unless_online(mode: str | None) -> None:
    """Warn if a trial with this value of ``logger.wandb`` sends no metrics to its sweep."""
    mode = "disabled" if mode is None else MODE_ALIASES.get(mode, mode)
    if mode in ("offline", "disabled"):
        log.warning(
            "logger: this trial of a W&B sweep %s, so the sweep receives no metrics; "
            "start the agent with WANDB_MODE=online, or set logger=wandb logger.wandb=online",
            "logs offline" if mode == "offline" else "doesn't log to W&B",
        )


def _parse_nested(text: str) -> dict[str, Any] | None:
    """Parse a Python dictionary. Return None for any other text, which Hydra then parses or reports."""
    if not re.match(r"""\{\s*['"]""", text):
        return None
    try:
        value = ast.literal_eval(text)
    except SyntaxError, ValueError, TypeError:
        return None
    return value if isinstance(value, dict) else None


def _format_scalar(value: Any) -> str:
    # A single word stays unquoted, as in a flat parameter, because YAML reads a number such as 1e-3 as a string.
    if isinstance(value, str) and not re.fullmatch(r"[\w.+-]+", value, re.ASCII):
        return quoted(value)
    return "null" if value is None else str(value)
