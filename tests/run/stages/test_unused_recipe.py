"""Warnings about typed settings of the losses and phases that have no effect."""

from dataclasses import replace

import pytest
from small_family import small_family
from tiny import tiny_mobile

from tempcons.api import compose
from tempcons.run.stages.unused_recipe import warn_of_unused_recipe

pytestmark = pytest.mark.slow

SKETCH = "edit=nada_sketch"


@pytest.mark.parametrize(
    ("run", "used", "unused"),
    [
        ("", "lambda_m=1 outside_power=2 target_anchor=1", "mask_parts=false frozen_share=0.2"),
        ("", "phase2.patch=0.75 phase2.warm_up=0.5", "mapper_init=calm calm_lr_factor=1 phase1.warm_up=0.2"),
        ("", "budget.mesh.phase2.steps=5", "budget.in.phase2.steps=9 phase2.growth=1 residual_motion=true"),
        (SKETCH, "mask_parts=false frozen_share=0.2 calm_lr_factor=1", "lambda_m=1 thumbnails=true"),
        (SKETCH, "target_data=1 phase2.detail_factor=1", ""),
        (f"{SKETCH} inversion.detail=false", "", "target_data=1 phase2.detail_factor=1"),
        (SKETCH, "max_r_weight=5", "phase1.kernel_lr=1 phase2.divide_steps=false device_lr_power=1 phase2.patch=0.2"),
        (f"{SKETCH} inversion=encoder", "phase2.lr=0.1", "max_r_weight=50"),
        (f"{SKETCH} trainer.devices=2", "phase2.divide_steps=true device_lr_power=1", "budget.out.phase2.steps=300"),
        (f"{SKETCH} phase=latent", "alpha=0.5 lambda_photo=1", "lambda_r=5 phase2={steps:3}"),
        (f"{SKETCH} phase=generator", "lambda_r=5 mapper_init=solved", "alpha=0.5"),
        (f"{SKETCH} phase2.steps=0", "min_sharpness=0.5", "phase2.lr=0.1 r_factor=1"),
        ("recipe=paper", "mapper_init=random +phase2.steps=3", "target_anchor=1 +phase1.growth=1 +target_pixels=1"),
        ("recipe=paper inversion=encoder", "lambda_m=1", "mapper_init=solved +max_r_weight=1 budget=thorough"),
        ("max_r_weight=20", "", "lambda_r=200 mapper_levels=[coarse] outside_power=2"),
        ("recipe=released_code phase=latent", "mapper_levels=[coarse] outside_power=2", "lambda_m=1"),
        ("lambda_r=0 lambda_eps=0", "", "regularise_every=2 mask_eps=false"),
        ("edit=[beard,nada_elf]", "mask_parts=false", ""),
        ("people=[beard,nada_elf]", "lambda_m=1 frozen_share=0.2", ""),
        ("phase=direct", "", "alpha=1"),
        ("phase=direct baselines=[wplus]", "lambda_photo=1", "lambda_r=1"),
        ("draft=true", "", "alpha=1"),
        ("edit=lipstick", "", "alpha=1"),
    ],
)
def test_exactly_the_unused_settings_are_named(run, used, unused, caplog):
    config = compose(*f"{run} {used} {unused}".split())
    family = replace(small_family(), generator=tiny_mobile(), flow_size=128)
    warn_of_unused_recipe(config, family, 24)
    names = [setting.lstrip("+").replace("={", ".").partition("=")[0].partition(":")[0] for setting in unused.split()]
    assert sorted(message.split()[0] for message in caplog.messages) == sorted(names)
