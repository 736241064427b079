"""Translates the settings in a folder of an earlier release, once it has been read. Only readers of folders use it."""

import re
import sys
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from tempcons.base.settings.argument import Argument, is_within, setting_name
from tempcons.base.settings.components import TARGET, components_in
from tempcons.base.settings.nested import flattened
from tempcons.base.settings.saved_run import SavedRun
from tempcons.run.bundled_targets import BUNDLED, EDITORS, FLOWS, INVERSIONS


def _within(groups: str, names: str) -> set[str]:
    return {f"{group}.{name}" for group in groups.split() for name in names.split()}


# Renamed settings, in the order in which they are applied.
SETTINGS = {
    "anchors.window": "anchor_window",
    "edit.embedded.strength": "edit.strength",
    "edit.embedded": "edit.mobile",
    "edit.spares": "edit.protected_region",
    "edit.mobile.own_lips": "edit.mobile.is_surface",
    "edit.ffhq.own_lips": "edit.ffhq.is_surface",
    "family.flow.asset": "family.flow.weights",
    "hardware": "trainer",
    "inversion.pivotal.lambda_perceptual": "inversion.pivotal.lambda_lpips",
}
ARGUMENTS = {"compare=false": "~compare", "refit_motion=false": "residual_motion=false"}
ARGUMENTS |= {"inversion.noise=null": "inversion.detail=false"}
# Renamed values, by setting. They are also replaced in lists and interpolations.
CHOICES = {
    "compare": {"true": "paper"},
    "edit": {"age": "older", "happy": "smile", "latent_transformer_smiling": "latent_transformer_smile"},
    "family": {"embedded": "mobile", "embedded_raft": "mobile", "mobile_raft": "mobile"},
    "inversion": {"pti_ffhq": "pti", "refined": "encoder"},
    "inversion.pivot": {"refined": "encoder"},
    "phase": {"stitch": "full"},
    "target_solver": {"least_squares": "registered_mean"},
    "trainer": {"80gb": "24gb", "auto": "default"},
}
ONE_CHOICE = r"(?:(?<![\w ./\\-])|(?<=, ))\w+(?![\w ./\\-])"  # a whole value, and not a word of a text or of a path
# Removed settings.
GONE = {
    *("speed", "refit_motion", "compare.refit_motion", "inversion.noise", "budget.inversion.noise_steps"),
    *_within("phase1 phase2 compare.phase1 compare.phase2 domain.tempcons.phase2", "noise_lr"),
    *_within("align", "detector min_face_px"),
    *_within("edit", "refine refine_as refine_generator refine_generators refines"),
    *_within("edit.mobile edit.ffhq", "draws expression finish moves teach tuning"),
    *_within("family", "alpha_interp crop_centre crop_fade crop_rule crop_scale encoders truncation"),
    *_within("family.flow", "preset upscale"),
    *_within("inversion", "growth codes.batch codes.growth codes.schedule"),
    *_within("inversion.pivotal", "beta2 codes_first codes_lr finest_ratio finest_size first_layer growth kernel_lr"),
    *_within("inversion.pivotal", "lambda_sharp modulation_rate noise_beta1 noise_changes noise_lr noise_sizes"),
    *("inversion.pivotal.schedule", "trainer.compile", "trainer.side_process", "trainer.strategy"),
}
# Saved defaults that would keep the family's calibration, or a new phase2.lr, from acting.
UNCALIBRATED, FIXED_KERNEL_LR = "domain.paper.phase2.lr", "${domain.tempcons.phase2.kernel_lr}"
# Values of a recipe that were tables by edit, family and domain, such as {in: 0.04, out: 0.04, eyeglasses: 0.12}.
TABLES = {"alpha", "lambda_r", "target_anchor", "target_data", *_within("phase1 phase2", "epochs lr patch steps")}
# The sections that had a ``kind`` in place of a ``_target_``, and the class of each kind.
KINDS = dict.fromkeys(("edit.mobile", "edit.ffhq"), EDITORS)
KINDS |= dict.fromkeys(_within("family", "flow measuring_flow second_flow"), FLOWS)
OUT_OF_DOMAIN_KINDS = {"checkpoint", "generator", "generator_examples", "generator_text"}
# Bundled classes that have moved.
TARGETS = {target.replace(".editing.", "."): target for target in INVERSIONS.values()} | {
    "tempcons.editing.editors.ExampleStyle": EDITORS["generator_examples"],
    "tempcons.editing.editors.Prompt": EDITORS["words"],
    "tempcons.training.wandb_logger.WandbRunLogger": "tempcons.networks.training.wandb_logger.WandbRunLogger",
    "tempcons.weights.flow.pretrained_raft": FLOWS["raft_small"],
}
# What each inversion reads of the sections that all of them had, when a ``name`` chose among them.
SECTIONS = {"joint": ("pivot", "codes", "detail"), "pti": ("pivot", "pivotal"), "optimization": ("projection",)}


def translated(saved: SavedRun) -> SavedRun:
    """Return a saved run with today's names. Values that suit only a replaced network or method are left out."""
    values = saved.values
    family = values.get("family", {}).get("name")
    selectors = _selectors(values)
    # A user's class may have arguments of any name.
    own = [part.where for part in components_in(values) if _choice(TARGET, part.target) not in BUNDLED]
    inversion = {} if "inversion" in own else values.get("inversion", {})
    fitted_in_pivotal = bool((inversion.get("pivotal") or {}).get("noise_sizes"))
    if fitted_in_pivotal or "noise" in inversion:
        message = "inversion.noise and noise_lr are dropped: inversion=joint gives each frame its own noise maps now"
        print(f"{message}, so the frames will differ from the saved ones", file=sys.stderr)
    overrides = [new for old in saved.overrides for new in _override(old, selectors, own)]
    replaced = ["family", "inversion", f"edit.{family}"] if family in CHOICES["family"] else []
    if _ran_joint_for_pti(values):
        replaced.append("inversion")
        chooses = ("inversion", f"inversion.{TARGET}")
        if not any(setting_name(override) == "inversion" and "," in override for override in overrides):
            overrides = ["inversion=joint", *(item for item in overrides if setting_name(item) not in chooses)]
        if fitted_in_pivotal:
            overrides = [item for item in overrides if not is_within(setting_name(item), "inversion.pivotal")]
    current = dict(_values(values, "", selectors, own, replaced))
    choices = {group: _choice(group, option) for group, option in saved.runtime.get("choices", {}).items()}
    hydra = saved.hydra | {"runtime": saved.runtime | {"choices": choices}}
    return replace(saved, values=current, overrides=[*overrides, *_former_updates(saved)], hydra=hydra)


def saved_domain(settings: Mapping[str, Any]) -> str:
    """Return the domain of a run's saved settings. Before there was such a setting, the edit's ``kind`` told it."""
    if "domain" in settings:
        return "out" if settings["domain"]["name"] == "out" else "in"
    kinds = {source.get("kind") for source in settings.get("edit", {}).values() if isinstance(source, Mapping)}
    return "out" if kinds & OUT_OF_DOMAIN_KINDS else "in"


def _selectors(values: dict[str, Any]) -> list[str]:
    """Return the keys by which a run has chosen from a table, the strongest first."""
    edit = values.get("edit", {})
    is_on_mesh = values.get("phase") == "full" and edit.get("layer") in ("surface", "accessory")
    return [edit.get("name"), values.get("family", {}).get("name"), *(["mesh"] * is_on_mesh), saved_domain(values)]


def _override(text: str, selectors: list[str], own: list[str]) -> Iterator[str]:
    """Yield an override as it is written today, unless its setting is gone."""
    prefix, name, equals, value = Argument.parse(ARGUMENTS.get(text, text))
    section, _, key = name.rpartition(".")
    if is_within(name, *own):
        yield text
    elif section.removeprefix("compare.") in TABLES:
        if key in selectors and equals:
            yield f"++{section}={value}"
    elif key == "kind" and (kinds := KINDS.get(_name(section))):
        yield f"++{_name(section)}.{TARGET}={','.join(kinds.get(kind, kind) for kind in value.split(','))}"
    elif not is_within(new := "inversion" if name == "inversion.name" else _name(name), *GONE):
        if new != name and "+" in prefix:  # the setting may exist now
            prefix = "" if new == "inversion" else "++"
        value = str(int(value) > 0).lower() if new == "residual_motion" and value.isdigit() else _choice(new, value)
        yield str(Argument(prefix, new, equals, value))


def _values(
    values: dict[str, Any], where: str, selectors: list[str], own: list[str], left_out: list[str]
) -> Iterator[tuple[str, Any]]:
    """Yield the keys and values of a section as they are written today."""
    if where in KINDS and "kind" in values:
        has_no_weights = KINDS[where] is FLOWS and not values["kind"].startswith("raft")
        values = values | {TARGET: KINDS[where].get(values["kind"], values["kind"])}
        values |= {name: None for name in ("weights", "updates") if has_no_weights and name in values}
        del values["kind"]
    if where == "inversion" and "name" in values and TARGET not in values:
        values = {name: values[name] for name in SECTIONS.get(values["name"], ()) if values.get(name) is not None}
    for key, value in values.items():
        name = f"{where}.{key}".lstrip(".")
        if isinstance(value, dict) and _is_table(name, value):
            if not (entries := [value[selector] for selector in selectors if selector in value]):
                continue
            value = entries[0]
        if name in (*left_out, UNCALIBRATED) or is_within(_name(name), *GONE) or value == FIXED_KERNEL_LR:
            continue
        if isinstance(value, dict) and name not in own:
            value = dict(_values(value, name, selectors, own, left_out))
        elif name == "residual_motion" and type(value) is int:
            value = value > 0
        section, _, new_key = _name(name).rpartition(".")
        yield new_key if section == where else key, _choice(name, value)


def _is_table(name: str, value: dict[str, Any]) -> bool:
    setting = name.removeprefix("compare.")
    is_of_recipe = "." not in setting.removeprefix("phase1.").removeprefix("phase2.") and setting != "budget"
    return setting in TABLES or (is_of_recipe and bool(value.keys() & {"in", "out"}))


def _name(name: str) -> str:
    for old, new in SETTINGS.items():
        if is_within(name, old):
            name = new + name.removeprefix(old)
    return name


def _choice(name: str, value: Any) -> Any:
    if not isinstance(value, str):
        return value
    choices = CHOICES.get(name.removesuffix(".stack"), {})
    return TARGETS.get(value) or re.sub(ONE_CHOICE, lambda word: choices.get(word[0], word[0]), value)


def _ran_joint_for_pti(values: dict[str, Any]) -> bool:
    """Whether settings name PTI, and come from a release that ran the joint inversion in its place on family=mobile."""
    inversion = values.get("inversion", {})
    names_pti = inversion.get("name") == "pti" or _choice(TARGET, inversion.get(TARGET)) == INVERSIONS["pti"]
    is_mobile = _choice("family", values.get("family", {}).get("name")) == "mobile"
    later_settings = {"family.inversion.encoder", "budget.inversion.mobile_pivotal_steps"}
    return names_pti and is_mobile and later_settings.isdisjoint(flattened(values))


def _former_updates(saved: SavedRun) -> list[str]:
    """Return the override that keeps the family's updates. Before there were mapper_levels, any RAFT got these."""
    values = flattened(saved.values)
    typed = set(map(setting_name, saved.overrides))
    if "mapper_levels" in values or saved.values.get("flow") or typed & {"flow", "family.flow.updates"}:
        return []
    has_other_weights = "family.flow.weights" in typed or values.get("family.flow.weights") not in (None, "flow")
    updates = values.get("family.flow.updates")
    return [f"family.flow.updates={updates}"] if has_other_weights and updates else []
