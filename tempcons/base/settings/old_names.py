"""The settings of earlier releases, mapped to the current ones. The old import paths are in :mod:`tempcons.compat`.

:mod:`.migration` applies these tables. A setting's key matches only itself and the settings within it.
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
ARGUMENTS = {"compare=false": "~compare", "refit_motion=false": "residual_motion=false"}
# Renamed keys, which users' YAML files may have too.
KEYS = {"edit.spares": "protected_region", "edit.mobile.own_lips": "is_surface", "edit.ffhq.own_lips": "is_surface"}
# Removed settings, and one removed download. They are accepted and ignored.
GONE = {
    "face-parsing",
    "speed",
    "refit_motion",
    "compare.refit_motion",
    *_within("align", "detector min_face_px"),
    *_within("edit", "refine refine_as refine_generator refine_generators refines"),
    *_within("edit.embedded edit.mobile edit.ffhq", "draws expression finish moves teach tuning"),
    *_within("family", "alpha_interp crop_centre crop_fade crop_rule crop_scale encoders truncation"),
    *_within("family.flow", "preset upscale"),
    *_within("inversion", "growth codes.batch codes.growth codes.schedule"),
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
    "target_solver": {"least_squares": "registered_mean"},
    "trainer": {"80gb": "24gb", "auto": "default"},
}
# Switches that were numbers. Any number above 0 turns them on.
COUNTS = ("residual_motion",)
# The settings of the noise maps that the joint inversion fitted. Only a saved run may have them.
FITTED_NOISE = (
    *("inversion.noise", "budget.inversion.noise_steps"),
    *_within("phase1 phase2 compare.phase1 compare.phase2 domain.tempcons.phase2", "noise_lr"),
)
# A saved run without any of these settings comes from a release in which family=mobile ran "joint" for "pti".
SINCE_MOBILE_PTI = {"family.inversion.encoder", "budget.inversion.mobile_pivotal_steps"}
# One without this setting comes from a release in which family.flow.updates didn't follow the weights.
SINCE_UPDATES_FOLLOW_WEIGHTS = "mapper_levels"
# The ``kind`` of an edit, and the class that it stands for.
EDITORS = {
    kind: f"tempcons.editing.editors.{name}"
    for kind, name in {
        "checkpoint": "AdaptedGenerator",
        "direction": "Direction",
        "ganspace": "GANSpace",
        "generator": "Style",
        "generator_text": "TextStyle",
        "mapper": "Mapper",
        "mapper_text": "TextMapper",
        "sefa": "SeFa",
        "style": "StyleSpaceDirection",
        "style_text": "GlobalDirection",
        "transformer": "LatentTransformer",
    }.items()
} | {
    "generator_examples": "tempcons.studio.example_styles.editor.ExampleStyle",
    "words": "tempcons.studio.prompts.editor.Prompt",
}
OUT_OF_DOMAIN_KINDS = {"checkpoint", "generator", "generator_examples", "generator_text"}
# Settings that every kind of edit accepted. They are dropped, with a warning, for an editor that lacks them.
EDITOR_SETTINGS = ("component", "examples", "file", "first_layer", "rows", "steps", "threshold", "training", "weights")
# The ``name`` of an inversion, and the ``kind`` of a flow.
INVERSIONS = {
    name: f"tempcons.editing.inversion.methods.{target}"
    for name, target in {"encoder": "Encoder", "joint": "Joint", "optimization": "Projection", "pti": "PTI"}.items()
}
FLOWS = {
    "dis": "tempcons.networks.flow.DISFlow",
    "farneback": "tempcons.networks.flow.FarnebackFlow",
    **dict.fromkeys(("raft_small", "raft_large"), "tempcons.networks.weights.flow.pretrained_raft"),
}
# Bundled components that files and saved runs name by an earlier path. Settings are compared by these strings.
TARGETS = {target.replace(".editing.", "."): target for target in INVERSIONS.values()} | {
    "tempcons.editing.editors.ExampleStyle": EDITORS["generator_examples"],
    "tempcons.editing.editors.Prompt": EDITORS["words"],
    "tempcons.sweep.callback.SweepCallback": "tempcons.run.sweep.callback.SweepCallback",
    "tempcons.training.wandb_logger.WandbRunLogger": "tempcons.networks.training.wandb_logger.WandbRunLogger",
    "tempcons.weights.flow.pretrained_raft": FLOWS["raft_small"],
}
# Keys that the bundled files no longer have, and that need no plus sign all the same.
FORMER_KEYS = {
    "inversion.name",
    *_within("edit.mobile edit.ffhq family.flow family.measuring_flow family.second_flow", "kind"),
}
# Values of a recipe that were tables by edit, family and domain, such as {in: 0.04, out: 0.04, eyeglasses: 0.12}.
TABLES = {"alpha", "lambda_r", "target_anchor", "target_data", *_within("phase1 phase2", "epochs lr patch steps")}
# Saved runs have these values from before they included the family's calibration, so a repeat takes today's.
NOT_RESTORED = ("domain.paper.phase2.lr",)
# Saved runs have these from before the rates followed phase2.lr. Restored, they would keep a new phase2.lr from acting.
FORMER_DEFAULTS = ('"${domain.tempcons.phase2.kernel_lr}"',)
# Keys that the metrics of tempcons steady keep, beside their current names.
STEADY_METRICS = {"e_warp": "e_guided_1", "e_long": "e_guided_8"}
# Arguments of python -m tempcons.sweep.
SWEEP = {"--csv": "--format=csv", "pareto": "report", "summary": "paper"}
# Files that recorded how a sweep's job ended, replaced by status.json.
ENDS = {"done.json": "done", "failed.json": "failed"}
