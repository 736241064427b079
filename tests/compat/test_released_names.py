"""The modules, attributes, settings and commands that the README, docs, notebooks and --help of releases name."""

import inspect
import runpy
import shlex
import sys
from importlib import import_module
from importlib.util import find_spec
from pkgutil import resolve_name

import numpy as np
import pytest
from tiny import sample_codes, tiny_generator, tiny_lpips, tiny_recipe
from torch.nn import Identity

from tempcons.api import compose
from tempcons.base.settings.cli import CONF
from tempcons.base.settings.hydra_internals import expand_jobs
from tempcons.consistency.latent_phase import LatentMLPPhase
from tempcons.run.arguments import expand_arguments

pytestmark = [pytest.mark.slow, pytest.mark.filterwarnings("ignore::DeprecationWarning")]

MODULES = """
    api app baselines.methods cache errors family frames pipeline report results threads video warp weights_command
    compositing.arms compositing.between compositing.blinks compositing.close_up compositing.detail
    compositing.full_frames compositing.in_front compositing.lips compositing.mask compositing.one_pair
    compositing.placement compositing.temples consistency.flow_masks consistency.generator_phase
    consistency.latent_phase consistency.losses consistency.pairs consistency.phase consistency.settings
    consistency.target deflicker.colours deflicker.detail editing.config editing.edit editing.load
    faces.align faces.crop faces.steady inversion.glasses inversion.invert inversion.joint_codes
    inversion.motion inversion.pivotal metrics.ewarp networks.raft networks.readouts
    sweep.page sweep.results training.preconditioner training.typical_codes weights.load
"""
ATTRIBUTES = """
    tempcons.api:make_consistent tempcons:edit tempcons:steady tempcons.pipeline:run tempcons.cache:Cache
    tempcons.baselines.methods:Baseline tempcons.baselines.methods:KINDS
    tempcons.consistency.flow_masks:FlowMaskCallback tempcons.consistency.pairs:AnchorPairDataModule
    tempcons.consistency.generator_phase:GeneratorTunePhase.training_step
    tempcons.consistency.latent_phase:LatentMLPPhase.training_step
    tempcons.consistency.latent_phase:LatentMLPPhase.added_losses tempcons.consistency.settings:Recipe
    tempcons.consistency.losses:photometric_loss tempcons.consistency.losses:update_codes
    tempcons.consistency.losses:residual_loss tempcons.consistency.losses:outside_mask_loss
    tempcons.editing.config:KINDS tempcons.editing.config:EditSource tempcons.editing.load:load_edit
    tempcons.metrics.ewarp:e_warp tempcons.networks.generator:FaceGenerator
    tempcons.sweep.page:draw_pareto tempcons.sweep.page:write_sweep_page
    tempcons.sweep.results:read_jobs tempcons.sweep.results:read_metrics
    tempcons.training.fit:fit tempcons.training.losses:local_regularisation_loss
"""
# Functions and classes that have had these names, whatever they are called now.
FUNCTIONS = """
    compositing.replacement.detail:share_kept compositing.replacement.detail:stubble_that_goes
    compositing.replacement.detail:without_noise compositing.replacement.propagation:changes_over_time
    compositing.replacement.propagation:frames_to_draw config:convert_value consistency.flow_masks:colour_map
    consistency.latent_phase:new_mapper consistency.target:consistent_change consistency.target:small_video
    consistency.target:with_change deflicker.detail:fine deflicker.detail:look_up
    editing.load:from_bare_face
    editing.load:load_change faces.crop:outside_share faces.steady:head_path faces.tracking.tracker:Follower
    family:hashes family:Calibration frames:around frames:spread inversion.glasses:settle_glasses
    inversion.invert:find_codes inversion.joint_codes:with_gradient_share inversion.motion:kinds_of_motion
    metrics.ewarp:MeanOver metrics.ewarp:mean_of metrics.ewarp:share networks.linear_probes:Readouts
    networks.raft:sharpen pipeline:leads_to_run pipeline:run_baselines results:key_of_some results:seconds_of
    runtime.threads:ahead runtime.threads:read_ahead runtime.threads:opencv_in_one_thread
    settings.retouch:retouches_for_prompt sweep.page:front sweep.results:count sweep.results:describe
    sweep.results:planned training.typical_codes:TypicalCodes warp:at_size warp:inside warp:length
    weights.load:checkpoint weights.load:fill weights.load:reading pipeline:run_phases
"""
ARGUMENTS = {
    "consistency.generator_phase:GeneratorTunePhase": "generator sample_codes alpha_interp lpips recipe in_domain seed",
    "consistency.latent_phase:LatentMLPPhase": "generator mapper lpips recipe proxy",
    "editing.load:load_change": "config family trained",
    "editing.load:load_edit": "config family trained",
    "media.write:side_by_side": "columns labels",
    "sweep.pareto:draw": "jobs path",
    "sweep.table:markdown": "jobs",
    "training.generator_phase:GeneratorTunePhase": "generator sample_codes perceptual hyper in_domain alpha_interp",
    "training.latent_phase:LatentMLPPhase": "generator mapper perceptual hyper in_domain",
}
# The options that --help lists, by config group.
OPTIONS = {
    "baselines": "dvp folder latent_transformer released_code wplus",
    "clip": "demo file ravdess",
    "compare": "paper released_code tempcons",
    "edit": """angry beard beard_off depp direction eyeglasses feminine ganspace glasses_off mapper_text masculine
        latent_transformer_eyeglasses latent_transformer_smile nada_disney_princess nada_elf nada_pixar nada_sketch
        nada_text nada_zombie older pose sefa smile stack style style_text sunglasses surprised words younger""",
    "experiment": "edits fig6 ravdess sweep_lambda_r_alpha table1 table2 table3",
    "family": "ffhq mobile",
    "flow": "dis",
    "hydra/launcher": "joblib ray submitit_local submitit_slurm",
    "hydra/sweeper": "pareto",
    "inversion": "e4e encoder joint optimization pti restyle_e4e restyle_psp",
    "logger": "wandb",
    "metrics": "all",
    "recipe": "paper released_code tempcons",
    "stitch": "detail feather poisson tuned",
    "trainer": "12gb 24gb 8gb cpu default",
}
# Compatible settings share a line, because composing a configuration is slow.
SETTINGS = """
    clip.path=talk.mp4 edit=beard edit.strength=1.3 edit.from=2s edit.to=5s edit.fade=0.5s clip.start=2s clip.end=1:05
    "edit.stack=[smile,curly hair:0.7]" align.face=1 align.turn=90 align.steady_s=0.5 draft=true clip.num_frames=60
    "edit=a man with a mustache" align.face=all render.layer=true render.label=true logger.wandb=online
    "edit.source=straight hair" "edit.target=curly hair" output.root=out output.cache=cache family.size=256
    edit=nada_text "edit.target=oil painting" phase=direct trainer=8gb trainer.precision=32-true
    people=[smile,older] anchor_window=150 every_frame=true flow=dis family.measuring_flow.kind=farneback
    people=[smile@320x180] metrics=all metrics.controls=true metrics.slice_row=0.44 stitch.detail=true
    inversion=joint inversion.codes.steps=8 inversion.codes.rough_ratio=2 phase=latent
    phase1.steps=2 phase2.steps=3 phase1.lr=0.1 mapper=motion
    recipe=paper clip.num_frames=24 phase1.epochs=9 fixed_anchor=false mapper=levels stitch=tuned phase=generator
    edit=surprised alpha=0.08 phase2.epochs=3 phase=both +baselines.theirs={file}
    edit=beard edit.mobile.own_lips=true ++edit.mobile.part=head stitch.region=head
    family=ffhq trainer=24gb edit=angry inversion=pti
    family=ffhq edit=nada_sketch inversion=restyle_psp
    family=ffhq edit=mapper_text "edit.target=a face with a beard"
    edit=smile family.flow.kind=dis phase2.steps.in=9 alpha.eyeglasses=0.1 inversion.name=joint edit.mobile.kind=sefa
    family=ffhq edit=direction edit.file={file} edit.ffhq.kind=mapper inversion.pivot=restyle_psp family.size=1024
    -m lambda_r=50,100,200 alpha=0.04,0.12 sweep.name=notebook
    -m "edit=curly hair,a hat"
    -m experiment=table2 seed=0,1,2
    -m experiment=[table2,ravdess] trainer=24gb edit=angry
"""
# Arguments of "python -m", and the words that their help must still contain.
COMMANDS = {
    "tempcons steady": "output.root output.cache",
    "tempcons.app": "--port",
    "tempcons.metrics": "--reference --input --flow --anchor --size --out",
    "tempcons.sweep": "status table paper report --format --out --table",
    "tempcons.weights": "list fetch verify inspect",
    "tempcons.weights fetch": "--for NAME=PATH",
    "tempcons.weights_command": "list fetch verify inspect",
}


@pytest.mark.parametrize("module", MODULES.split())
def test_module_can_be_imported(module):
    assert import_module(f"tempcons.{module}").__name__.startswith("tempcons.")


@pytest.mark.parametrize("script", ["bench", "compare_deflicker", "judge_words", "memory"])
def test_experiment_script_exists(script):
    assert find_spec(f"experiments.{script}") is not None


@pytest.mark.parametrize("name", ATTRIBUTES.split())
def test_attribute_exists(name):
    assert resolve_name(name)


@pytest.mark.parametrize("name", FUNCTIONS.split())
def test_function_or_class_is_found_by_its_released_name(name):
    assert callable(resolve_name(f"tempcons.{name}"))


@pytest.mark.parametrize("name", ARGUMENTS)
def test_it_takes_its_released_arguments_by_name_and_by_position(name):
    signature = inspect.signature(resolve_name(f"tempcons.{name}"))
    names = ARGUMENTS[name].split()
    assert signature.bind(**dict.fromkeys(names)).arguments.keys() == signature.bind(*names).arguments.keys()


@pytest.mark.parametrize("argument", ["thumbnails", "proxy"])
def test_phase_1_takes_its_proxy_by_either_name(argument):
    proxy = Identity()
    assert LatentMLPPhase(tiny_generator(), Identity(), tiny_lpips(), tiny_recipe(), **{argument: proxy}).proxy is proxy


def test_the_first_functions_still_work():
    frames = [np.full((20, 30, 3), 9, np.uint8)] * 2
    rows = list(resolve_name("tempcons.media.write:side_by_side")([frames, frames], ["a", "b"]))
    assert len(rows) == 2
    assert rows[0].shape[0] > 20
    assert (rows[0][-20:] == np.hstack(frames)).all()
    old = resolve_name("tempcons.training.generator_phase:GeneratorTunePhase")
    assert old(tiny_generator(), sample_codes, tiny_lpips(), tiny_recipe(), True, 3.0).alpha_interp == 3


def test_a_name_that_never_existed_is_not_found():
    assert not hasattr(import_module("tempcons.warp"), "never_existed")


@pytest.mark.parametrize("group", OPTIONS)
def test_options_exist(group):
    assert set(OPTIONS[group].split()) <= {path.stem for path in (CONF / group).glob("*.yaml")}


@pytest.mark.parametrize("line", [line.strip() for line in SETTINGS.strip().splitlines()])
def test_settings_are_accepted(line):
    arguments = [argument.format(file=__file__) for argument in shlex.split(line)]
    if arguments[0] == "-m":
        arguments = expand_jobs(expand_arguments(arguments)[1:])[-1]
    assert compose(*arguments).edit.name


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.filterwarnings("ignore:.*found in sys.modules")
def test_command_has_its_options(command, monkeypatch, capsys):
    module, *arguments = command.split()
    monkeypatch.setattr(sys, "argv", ["python", *arguments, "--help"])
    if module == "tempcons.weights_command":  # an alias, which a new process has not imported yet
        monkeypatch.delitem(sys.modules, module, raising=False)
    with pytest.raises(SystemExit, match="0"):
        runpy.run_module(module, run_name="__main__")
    text = capsys.readouterr().out
    assert [word for word in COMMANDS[command].split() if word not in text] == []
