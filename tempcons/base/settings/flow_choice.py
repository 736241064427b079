"""Joins the group ``flow`` with the family's setting ``family.flow``."""

import logging
from typing import Any

from tempcons.base.settings.components import TARGET
from tempcons.base.settings.origin import Origin, section_of

log = logging.getLogger(__name__)

SETTING = "family.flow"
OWN_WEIGHTS = "flow"  # our RAFT needs fewer updates than a published one, as its flow is refined afterwards
PUBLISHED_UPDATES = 12  # as RAFT was trained


def chosen_flow(of_family: dict[str, Any], of_group: dict[str, Any] | None, origin: Origin) -> dict[str, Any]:
    """Return the settings of the losses' flow, and warn of a typed one that the group's network doesn't take.

    The group replaces the family's network. Of the family's settings it keeps the size, those that were typed, and the
    updates if they suit its weights.
    """
    typed = {name: value for name, value in of_family.items() if f"{SETTING}.{name}" in origin.typed_settings}
    flow = of_family
    if of_group:
        flow = {"size": of_family.get("size")} | of_group
        for name in sorted(typed.keys() - flow):
            log.warning("%s.%s has no effect: flow selects %s, which doesn't take it", SETTING, name, flow.get(TARGET))
        flow |= {name: value for name, value in typed.items() if name in flow}
    is_raft = str(flow.get(TARGET)).endswith(".pretrained_raft")
    is_set = "updates" in typed or (of_group or {}).get("updates") is not None
    if not is_raft or is_set or "updates" not in flow:
        return flow
    updates = of_family.get("updates")
    is_published = flow.get("weights") != OWN_WEIGHTS
    if updates is None or (is_published and _weights_of_updates(of_family, origin) == OWN_WEIGHTS):
        updates = PUBLISHED_UPDATES
    return flow | {"updates": updates}


def _weights_of_updates(of_family: dict[str, Any], origin: Origin) -> str | None:
    """Return the weights that are named in the file from which ``family.flow.updates`` has its value."""
    sections = [of_family, *(section_of(values, SETTING) for _, values in origin.sources)]
    return next(section for section in reversed(sections) if "updates" in section).get("weights")
