"""Backward compatibility: the names of earlier releases, mapped to the current ones."""

import re
import sys
from collections.abc import Iterable, Sequence
from importlib import import_module
from importlib.abc import Loader
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any

import yaml

# Renamed settings. The keys are patterns that match the start of an argument.
SETTINGS = {
    r"anchors\.window": "anchor_window",
    "compare=false": "~compare",
    r"edit\.embedded\.strength": "edit.strength",
    r"edit\.embedded\.": "edit.mobile.",
    r"(?<!\+)edit\.mobile\.own_lips": "++edit.mobile.own_lips",  # no file in conf/edit defines it now
    r"(?<!\+)edit\.spares": "++edit.spares",
    r"family\.flow\.asset": "family.flow.weights",
    "hardware": "trainer",
    r"inversion\.pivotal\.lambda_perceptual": "inversion.pivotal.lambda_lpips",
}
# Renamed keys, which users' YAML files may have too.
KEYS = {"edit.spares": "protected_region", "edit.mobile.own_lips": "is_surface", "edit.ffhq.own_lips": "is_surface"}
# Removed settings, and one removed download. They are accepted and ignored.
GONE = re.compile(
    r"""align\.(detector|min_face_px)
    |edit\.(refine|embedded\.(draws|teach)|(embedded|mobile|ffhq)\.(expression|finish|moves|tuning))
    |face-parsing
    |family\.(alpha_interp|crop_|encoders|flow\.(preset|upscale)|truncation)
    |inversion\.(growth|codes\.(batch|growth|schedule)|noise\.(beta|growth|schedule))
    |inversion\.pivotal\.(beta|first_layer|growth|kernel_lr|lambda_sharp|modulation_rate|schedule)
    |speed
    |trainer\.(compile|side_process|strategy)""",
    re.VERBOSE,
)
# Renamed values, by setting. They are also replaced in lists, as in edit=happy,angry or edit.stack=[happy:0.5,beard].
CHOICES = {
    "compare": {"true": "paper"},
    "edit": {"age": "older", "happy": "smile", "latent_transformer_smiling": "latent_transformer_smile"},
    "family": {"embedded": "mobile", "embedded_raft": "mobile", "mobile_raft": "mobile"},
    "inversion": {"refined": "encoder"},
    "inversion.pivot": {"refined": "encoder"},
    "phase": {"stitch": "full"},
    "trainer": {"80gb": "24gb", "auto": "default"},
}
ONE_CHOICE = r"(?<![\w -])\w+(?![\w -])|(?<=, )\w+(?![\w -])"  # a whole value, not a word of a text prompt
# The default family's noise fitting used to be called pivotal tuning, a name that only family=ffhq keeps.
LEARNED_NOISE = {
    "inversion=pti(_ffhq)?": "inversion=joint",
    r"inversion\.pivotal\.(noise_|(?=finest_|lambda_l2|lambda_lpips|steps))": "inversion.noise.",
    r"inversion\.pivotal\.": "",
}
PIVOTAL_TUNING = {"inversion=pti_ffhq": "inversion=pti", r"inversion\.pivotal\.(codes|finest|noise)_": ""}
OFFICIAL = re.compile("family=.*ffhq|experiment=.*ravdess")  # arguments that choose family=ffhq
# Arguments of python -m tempcons.sweep.
SWEEP = {"--csv": "--format=csv", "pareto": "report", "summary": "paper"}
# Files that recorded how a sweep's job ended, replaced by status.json.
ENDS = {"done.json": "done", "failed.json": "failed"}
# Modules that old notebooks import; sweep/old_notebooks.py implements them.
MODULES = ("tempcons.schema", "tempcons.sweep.folder", "tempcons.sweep.pareto", "tempcons.sweep.table")
# Moved or replaced modules, without the prefix "tempcons.".
MOVED = {
    "allocator": "runtime.allocator",
    "cli": "settings.cli",
    "compositing.arms": "compositing.layers.glasses_model",
    "compositing.between": "compositing.replacement.propagation",
    "compositing.expressions": "compositing.baking.effect_surface",
    "compositing.full_frames": "compositing.baking.build",
    "compositing.in_front": "faces.masks.parsing",
    "compositing.lips": "compositing.layers.displacement",
    "compositing.one_pair": "compositing.layers.accessory",
    "compositing.placement": "compositing.baking.glasses_fit",
    "compositing.temples": "compositing.replacement.glasses_removal",
    "faces.detail": "compositing.replacement.detail",
    "faces.following": "faces.tracking.tracker",
    "faces.full_frames": "compositing.baking.build",
    "filters.stored_layers": "compositing.stack",
    "muon": "training.muon",
    "networks.readouts": "networks.linear_probes",
    "old_names": "settings.old_names",
    "people_settings": "settings.people",
    "planning.prompts": "settings.text.scope",
    "progress": "runtime.progress",
    "quoting": "settings.quoting",
    "settings.edit_names": "settings.text.parser",
    "settings_files": "settings.files",
    "stages.long_clip": "person",
    "step_code": "cache.code_hash",
    "threads": "runtime.threads",
    "time_left": "runtime.time_left",
    "video.shown": "video.display",
    "weights_command": "commands.weights",
}
# Modules that moved from a package into this folder of it.
SUBFOLDERS = {
    "compositing.baking": "bake close_up effect_surface glasses_fit keyframes retouch",
    "compositing.layers": """accessory displacement eye_colour eyelids glasses_model hair_colour lipstick paint
        scalp smooth_skin strands surface tan wrinkles""",
    "compositing.replacement": """blinks detail glasses_removal mask morph paste propagation regions smoothing
        stitch_tuning""",
    "faces.masks": "covering hair hands open_parser parsing skin_model wide_crop",
    "faces.tracking": "appearance detection frame_edge head_tracking mesh_tracking search selection stillness survey",
}
MOVED |= {f"{new.split('.')[0]}.{name}": f"{new}.{name}" for new, names in SUBFOLDERS.items() for name in names.split()}
# Renamed functions and classes of the modules that released docs name, by current module. A name with dots is in
# another module.
RENAMED = {
    "compositing.replacement.detail": {
        "share_kept": "detail_weight",
        "stubble_that_goes": "removed_stubble_mask",
        "without_noise": "denoise_change",
    },
    "compositing.replacement.propagation": {
        "changes_over_time": "frame_differences",
        "frames_to_draw": "dense_keyframes",
    },
    "config": {"convert_value": "settings.typed.convert_value"},
    "consistency.flow_masks": {"colour_map": "colour_difference"},
    "consistency.latent_phase": {"new_mapper": "build_mapper"},
    "consistency.target": {
        "consistent_change": "solve_correction",
        "small_video": "downscale_video",
        "with_change": "add_change",
    },
    "deflicker.detail": {"fine": "high_pass", "look_up": "sample_at"},
    "editing.kept_noise": {
        "for_edit": "generator_for_edit",
        "share_left": "noise_weight",
        "with_less_noise": "attenuate_noise",
    },
    "editing.load": {"from_bare_face": "replace_attribute"},
    "faces.crop": {"outside_share": "outside_fraction"},
    "faces.steady": {"head_path": "solve_head_path"},
    "faces.tracking.tracker": {"Follower": "Tracker"},
    "family": {
        "hashes": "file_hashes",
        "Calibration": "weights.settings.Calibration",
    },
    "frames": {"around": "centred_range", "spread": "evenly_spaced"},
    "inversion.glasses": {"settle_glasses": "glasses_prior"},
    "inversion.invert": {"find_codes": "cached_codes"},
    "inversion.joint_codes": {"with_gradient_share": "scale_gradient"},
    "inversion.learned_noise": {
        "learn_noise": "fit_noise",
        "length_of": "length_factor",
        "with_motion": "encode_motion",
    },
    "inversion.motion": {"kinds_of_motion": "motion_rank"},
    "metrics.ewarp": {"MeanOver": "NanMean", "mean_of": "running_mean", "share": "safe_ratio"},
    "networks.linear_probes": {"Readouts": "LinearProbes"},
    "networks.raft": {"sharpen": "refine_flow"},
    "pipeline": {
        "leads_to_run": "runtime.latest.leads_to_run",
        "run_baselines": "stages.evaluation.run_baselines",
        "run_phases": "stages.keyframes.run_phases",
    },
    "results": {"key_of_some": "subset_key", "seconds_of": "parse_seconds"},
    "runtime.threads": {
        **dict.fromkeys(("ahead", "read_ahead"), "runtime.streams.prefetch"),
        "opencv_in_one_thread": "runtime.streams.opencv_in_one_thread",
    },
    "settings.retouch": {"retouches_for_prompt": "settings.text.parser.retouches_for_prompt"},
    "sweep.page": {"front": "pareto_front"},
    "sweep.results": {"count": "count_states", "describe": "describe_job", "planned": "planned_jobs"},
    "training.typical_codes": {"TypicalCodes": "WhitenedLatentSpace"},
    "warp": {"at_size": "downscale", "inside": "in_bounds_mask", "length": "flow_magnitude"},
    "weights.load": {"checkpoint": "open_checkpoint", "fill": "load_into", "reading": "explain_read_errors"},
}
# Removed modules, and the successor that the import error names.
SUCCESSORS = {
    "tempcons.compositing.styles.finish": "tempcons.styles.learn",
    "tempcons.editing.teach": "tempcons.editing.kept_noise",
}


class _Alias(Loader):
    """A loader that makes an old name in ``MOVED`` an alias of the current module."""

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = import_module(f"tempcons.{MOVED[module.__name__.removeprefix('tempcons.')]}")

    def get_code(self, name: str) -> CodeType:
        """Return the code that ``python -m`` runs: the ``main`` of the current module."""
        return compile(f"from tempcons.{MOVED[name.removeprefix('tempcons.')]} import main; main()", name, "exec")


class _WithOldNames(SourceFileLoader):
    """A loader that lets a module of ``RENAMED`` resolve its old names through a module-level ``__getattr__``."""

    def exec_module(self, module: ModuleType) -> None:
        renamed = RENAMED[self.name.removeprefix("tempcons.")]

        def resolve(name: str) -> Any:
            if name not in renamed:
                raise AttributeError(f"module {self.name!r} has no attribute {name!r}", name=name, obj=module)
            other_module, _, current = renamed[name].rpartition(".")
            return getattr(import_module(f"tempcons.{other_module}") if other_module else module, current)

        super().exec_module(module)
        vars(module)["__getattr__"] = resolve


def find_spec(name: str, path: Sequence[str] | None = None, target: object = None) -> ModuleSpec | None:
    """Find a module that is in one of the tables. tempcons/__init__.py adds this module to ``sys.meta_path``."""
    package, _, module = name.partition(".")
    if package != "tempcons":
        return None
    if name in SUCCESSORS:
        raise ModuleNotFoundError(f"{name} was replaced by {SUCCESSORS[name]}", name=name)
    if module in MOVED:
        return ModuleSpec(name, _Alias())
    if module in RENAMED:
        spec = PathFinder.find_spec(name, path)
        if spec is not None and isinstance(spec.loader, SourceFileLoader):
            spec.loader = _WithOldNames(name, spec.loader.path)
        return spec
    code = str(Path(__file__).parents[1] / "sweep" / "old_notebooks.py")
    return ModuleSpec(name, SourceFileLoader(name, code)) if name in MODULES else None


def is_gone(argument: str) -> bool:
    """Whether a setting, or ``setting=value``, no longer has an effect."""
    return GONE.match(argument.lstrip("+")) is not None


def without_gone(settings: dict[str, Any], group: str = "") -> dict[str, Any]:
    """Drop removed settings, which old YAML files may still contain, and name each on stderr; rename ``KEYS``."""
    kept = {}
    for name, value in settings.items():
        if is_gone(f"{group}{name}"):
            print(f"{group}{name} is ignored now", file=sys.stderr)
        else:
            name = KEYS.get(f"{group}{name}", name)
            kept[name] = without_gone(value, f"{group}{name}.") if isinstance(value, dict) else value
    return kept


def renew(arguments: Iterable[str]) -> list[str]:
    """Translate ``setting=value`` arguments to the current names, and report each change on stderr."""
    renewed, arguments = [], list(arguments)
    renamed = SETTINGS | (PIVOTAL_TUNING if any(map(OFFICIAL.match, arguments)) else LEARNED_NOISE)
    for typed in arguments:
        argument = _renew(typed, renamed)
        if argument != typed:
            print(f"{typed} is {argument} now" if argument else f"{typed} is ignored now", file=sys.stderr)
        renewed += [argument] if argument else []
    return renewed


def _renew(argument: str, renamed: dict[str, str]) -> str:
    """Translate one argument to its current name. Return an empty string if the setting was removed."""
    if is_gone(argument):
        return ""
    for old, new in renamed.items():
        if match := re.match(rf"(\+*){old}", argument):
            prefix = "++" if match[1] else ""  # a setting that needed "+" may exist now
            argument = prefix + new + argument[match.end() :] if new else ""
    name, equals, value = argument.partition("=")
    choices = CHOICES.get(name.removesuffix(".stack"), {})
    value = re.sub(ONE_CHOICE, lambda word: choices.get(word[0], word[0]), value)
    return "" if is_gone(name) else name + equals + value


def nearest_inversion(inversion: dict[str, Any], family: str, files: Path) -> dict[str, Any]:
    """Replace pivotal tuning, which only family=ffhq supports, by the default inversion in the folder ``files``."""
    if family == "ffhq" or inversion.get("name") != "pti":
        return inversion
    print("inversion=pti needs family=ffhq now; inversion=joint takes its place", file=sys.stderr)
    default: dict[str, Any] = yaml.safe_load((files / "inversion" / "joint.yaml").read_text(encoding="utf-8"))
    return default
