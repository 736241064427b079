"""The arguments of a sweep, and which of its settings have several values."""

from collections.abc import Mapping, Sequence
from typing import Any

from tempcons.base.settings.argument import setting_name
from tempcons.base.settings.hydra_internals import parse_overrides


def sweep_arguments(grid: Mapping[str, Any] | None, task: Sequence[str]) -> list[str]:
    """Return the ``setting=values`` arguments of a sweeper's grid, followed by those of the command line."""
    return [*(f"{key}={value}" for key, value in (grid or {}).items()), *task]


def swept_settings(arguments: Sequence[str]) -> list[str]:
    """Return the names of the settings that have several values. A later argument replaces an earlier one."""
    overrides = parse_overrides(arguments)
    is_swept = {setting_name(str(override.input_line)): override.is_sweep_override() for override in overrides}
    return [name for name in is_swept if is_swept[name]]
