"""The reference's table of the defaults of the losses and phases. It is composed from the configs, and not measured."""

import json
from dataclasses import asdict
from typing import Any

from experiments.table import markdown
from tempcons.api import compose
from tempcons.base.settings.nested import flattened

RUNS = {
    "sketch": ["edit=nada_sketch"],
    "default edit": [],
    "`recipe=paper`": ["recipe=paper"],
    "its sketch": ["recipe=paper", "edit=nada_sketch"],
}
# A label, and settings that phase 1 never reads.
LEFT_OUT = ("recipe", "phase1.kernel_lr")


def format_defaults() -> str:
    """Return the table in Markdown. A value in brackets is that of a GPU's budget."""
    rows: dict[str, dict[str, str]] = {}
    for title, settings in RUNS.items():
        on_gpu = defaults_of([*settings, "budget=thorough"])
        for name, value in defaults_of([*settings, "budget=standard"]).items():
            rows.setdefault(name, {})[title] = value if value == on_gpu[name] else f"{value} ({on_gpu[name]})"
    varying = {name: row for name, row in rows.items() if len(set(row.values())) > 1}
    common = [f"{name[:-1]}={row['sketch']}`" for name, row in rows.items() if name not in varying]
    return f"{markdown('default of', varying)}\n\nAll four have {', '.join(common)}."


def defaults_of(settings: list[str]) -> dict[str, str]:
    """Return the values of the recipe that a run's measured layer has, and the rate that results for phase 1."""
    config = compose(*settings)
    plan = config.expected_plan
    values = flattened({"domain": config.domain} | asdict(plan.recipe))
    texts = {f"`{name}`": _as_text(value) for name, value in values.items() if name not in LEFT_OUT}
    return texts | {"phase 1 thus trains at": _as_text(plan.phases["phase1"].settings.lr)}


def _as_text(value: Any) -> str:
    if isinstance(value, float):
        return f"{value:g}"
    return value if isinstance(value, str) else json.dumps(value, separators=(",", ":")).replace('"', "")
