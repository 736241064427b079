"""Backward compatibility: the names of earlier releases, mapped to the current ones.

:mod:`~tempcons.settings.migration` applies the tables of settings, and :mod:`~tempcons.settings.old_imports` those of
modules. A setting's key matches only itself and the settings within it.
"""


def _within(groups: str, names: str) -> set[str]:
    return {f"{group}.{name}" for group in groups.split() for name in names.split()}


# Renamed settings of the command line, in the order in which they are applied.
SETTINGS = {
    "anchors.window": "anchor_window",
    "edit.embedded.strength": "edit.strength",
    "edit.embedded": "edit.mobile",
    "family.flow.asset": "family.flow.weights",
    "hardware": "trainer",
    "inversion.pivotal.lambda_perceptual": "inversion.pivotal.lambda_lpips",
}
ARGUMENTS = {"compare=false": "~compare"}
# Renamed keys, which users' YAML files may have too.
KEYS = {"edit.spares": "protected_region", "edit.mobile.own_lips": "is_surface", "edit.ffhq.own_lips": "is_surface"}
# Removed settings, and one removed download. They are accepted and ignored.
GONE = {
    "face-parsing",
    "speed",
    *_within("align", "detector min_face_px"),
    *_within("edit", "refine refine_as refine_generator refine_generators refines"),
    *_within("edit.embedded edit.mobile edit.ffhq", "draws expression finish moves teach tuning"),
    *_within("family", "alpha_interp crop_centre crop_fade crop_rule crop_scale encoders truncation"),
    *_within("family.flow", "preset upscale"),
    *_within("inversion", "growth codes.batch codes.growth codes.schedule"),
    *_within("inversion.noise", "beta1 beta2 growth schedule"),
    *_within("inversion.pivotal", "beta2 codes_first codes_lr finest_ratio finest_size first_layer growth kernel_lr"),
    *_within(
        "inversion.pivotal", "lambda_sharp modulation_rate noise_beta1 noise_changes noise_lr noise_sizes schedule"
    ),
    *_within("trainer", "compile side_process strategy"),
}
# Renamed values, by setting. They are also replaced in lists, as in edit=happy,angry or edit.stack=[happy:0.5,beard].
CHOICES = {
    "compare": {"true": "paper"},
    "edit": {"age": "older", "happy": "smile", "latent_transformer_smiling": "latent_transformer_smile"},
    "family": {"embedded": "mobile", "embedded_raft": "mobile", "mobile_raft": "mobile"},
    "inversion": {"pti_ffhq": "pti", "refined": "encoder"},
    "inversion.pivot": {"refined": "encoder"},
    "phase": {"stitch": "full"},
    "trainer": {"80gb": "24gb", "auto": "default"},
}
# On family=mobile, inversion=joint used to be called pti. These of its ``pivotal`` settings are ``noise`` settings now.
LEARNED_NOISE = {name: name for name in ("finest_ratio", "finest_size", "lambda_l2", "lambda_lpips", "steps")}
LEARNED_NOISE |= {f"noise_{name}": name for name in ("changes", "lr", "sizes")}
# The ``kind`` of an edit, and the class that it stands for.
EDITORS = {
    kind: f"tempcons.editing.editors.{name}"
    for kind, name in {
        "checkpoint": "AdaptedGenerator",
        "direction": "Direction",
        "ganspace": "GANSpace",
        "generator": "Style",
        "generator_examples": "ExampleStyle",
        "generator_text": "TextStyle",
        "mapper": "Mapper",
        "mapper_text": "TextMapper",
        "sefa": "SeFa",
        "style": "StyleSpaceDirection",
        "style_text": "GlobalDirection",
        "transformer": "LatentTransformer",
        "words": "Prompt",
    }.items()
}
OUT_OF_DOMAIN_KINDS = {"checkpoint", "generator", "generator_examples", "generator_text"}
# Settings that every kind of edit accepted. They are dropped, with a warning, for an editor that lacks them.
EDITOR_SETTINGS = ("component", "examples", "file", "first_layer", "rows", "steps", "threshold", "training", "weights")
# The ``name`` of an inversion, and the ``kind`` of a flow.
INVERSIONS = {
    name: f"tempcons.inversion.methods.{target}"
    for name, target in {"encoder": "Encoder", "joint": "Joint", "optimization": "Projection", "pti": "PTI"}.items()
}
FLOWS = {
    "dis": "tempcons.networks.flow.DISFlow",
    "farneback": "tempcons.networks.flow.FarnebackFlow",
    **dict.fromkeys(("raft_small", "raft_large"), "tempcons.weights.flow.pretrained_raft"),
}
# Keys that the bundled files no longer have, and that need no plus sign all the same.
FORMER_KEYS = {
    "inversion.name",
    *_within("edit.mobile edit.ffhq family.flow family.measuring_flow family.second_flow", "kind"),
}
# Values of a recipe that were tables by edit, family and domain, such as {in: 0.04, out: 0.04, eyeglasses: 0.12}.
TABLES = {"alpha", "lambda_r", "target_anchor", "target_data", *_within("phase1 phase2", "epochs lr patch steps")}
# Arguments of python -m tempcons.sweep.
SWEEP = {"--csv": "--format=csv", "pareto": "report", "summary": "paper"}
# Files that recorded how a sweep's job ended, replaced by status.json.
ENDS = {"done.json": "done", "failed.json": "failed"}
# Modules whose functions took other arguments, and the file in old_api/ that implements them.
MODULES = {
    **dict.fromkeys(("schema", "sweep.folder", "sweep.pareto", "sweep.table"), "notebooks.py"),
    **dict.fromkeys(("training.generator_phase", "training.latent_phase"), "phases.py"),
    "media": "__init__.py",
    "media.write": "media.py",
}
# Moved or replaced modules, without the prefix "tempcons.".
MOVED = {
    "allocator": "runtime.allocator",
    "cli": "settings.cli",
    "compositing.arms": "compositing.layers.glasses_model",
    "compositing.baking.keyframes": "compositing.baking.reference_frames",
    "compositing.between": "compositing.replacement.propagation",
    "compositing.expressions": "compositing.baking.effect_surface",
    "compositing.full_frames": "compositing.baking.build",
    "compositing.in_front": "faces.masks.parsing",
    "compositing.keyframes": "compositing.baking.reference_frames",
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
    "stages.keyframes": "stages.reference_frames",
    "stages.long_clip": "person",
    "step_code": "cache.code_hash",
    "threads": "runtime.threads",
    "time_left": "runtime.time_left",
    "video.shown": "video.display",
    "weights_command": "commands.weights",
}
# Modules that moved from a package into this folder of it.
SUBFOLDERS = {
    "compositing.baking": "bake close_up effect_surface glasses_fit retouch",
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
    "compositing.baking.reference_frames": {"Keyframes": "ReferenceFrames", "select_keyframes": "select_references"},
    "compositing.replacement.detail": {
        "share_kept": "detail_weight",
        "stubble_that_goes": "removed_stubble_mask",
        "without_noise": "denoise_change",
    },
    "compositing.replacement.propagation": {
        "changes_over_time": "frame_differences",
        "dense_keyframes": "dense_references",
        "frames_to_draw": "dense_references",
    },
    "config": {"convert_value": "settings.typed.convert_value"},
    "consistency.flow_masks": {"colour_map": "colour_difference"},
    "consistency.latent_phase": {"new_mapper": "build_mapper"},
    "consistency.target": {
        "consistent_change": "solve_correction",
        "small_video": "downscale_video",
        "with_change": "add_change",
    },
    "deflicker.colours": {"KEYFRAME_INTERVAL": "REFERENCE_INTERVAL", "keyframe_colours": "reference_colours"},
    "deflicker.detail": {"fine": "high_pass", "look_up": "sample_at"},
    "editing.kept_noise": {
        "for_edit": "generator_for_edit",
        "share_left": "noise_weight",
        "with_less_noise": "attenuate_noise",
    },
    "editing.config": {"KINDS": "old_api.editing.KINDS"},
    "editing.load": {
        "from_bare_face": "editing.attributes.replace_attribute",
        "load_change": "old_api.editing.load_change",
    },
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
        "run_phases": "consistency.cached.run_phases",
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
