"""Each frame's own detail, with the real networks: in an inversion, under edits, in the phases and in a result."""

import copy
import pickle
from dataclasses import replace

import cv2
import numpy as np
import pytest
import torch
from composed import parsed
from pretend_gpu import GPU, a_gpu

import tempcons
from tempcons.base.cache import Cache, make_key
from tempcons.base.frames import Frames, to_images
from tempcons.base.warp import downscale
from tempcons.consistency.driver import Phases
from tempcons.consistency.result_file import StoredResult, write_results
from tempcons.editing.edit import edit
from tempcons.editing.inversion.methods import PTI, Joint
from tempcons.faces.align import store_crops, track_face
from tempcons.faces.region import MOUTH, rectangle
from tempcons.networks.context import Context
from tempcons.networks.family import load_family, load_generator_file
from tempcons.networks.render import render_frames
from tempcons.networks.weights.settings import MOBILE
from tempcons.run.baselines.controls import half_way
from tempcons.run.metrics.reconstruction import psnr
from tempcons.video.clip import read_clip

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("shared_renderings")]

CPU = torch.device("cpu")
SETTINGS = "trainer=cpu", "trainer.precision=32-true", "clip.start=10", "clip.num_frames=3"
MARK = (..., slice(205, 235), slice(60, 110))  # frame 1 has a green patch here, beside the chin


@pytest.fixture(scope="module")
def context(tmp_path_factory):
    config = parsed(*SETTINGS)
    return Context(load_family(config.family, CPU, "encoder"), Cache(tmp_path_factory.mktemp("cache")), config.trainer)


@pytest.fixture(scope="module")
def aligned(context):
    config = parsed(*SETTINGS)
    geometry = track_face(read_clip(config.clip, context.cache), config.align, context.family.size, context.cache)
    aligned = store_crops(geometry.aligned, context.cache)
    frames = aligned.frames.take(slice(None))
    frames[1, MARK[1], MARK[2]] = 40, 190, 60
    return replace(aligned, frames=Frames(frames), key="marked")


@pytest.fixture(scope="module")
def latents(aligned, context):
    return Joint().invert(aligned, context)


def greenness(images):
    red, green, _ = images[MARK].mean((2, 3)).T
    return green - red


@torch.no_grad()
def rendered(generator, codes):
    return generator(codes).clamp(-1, 1)


def test_the_damped_control_halves_a_frames_own_detail(latents):
    own = greenness(rendered(latents.generator, latents.codes)).tolist()
    images = torch.cat(list(half_way(latents.generator, latents.codes, [0, 0, 0], CPU)))
    damped = greenness(images.clamp(-1, 1)).tolist()
    assert damped[0] == pytest.approx(own[0], abs=0.01)
    assert (damped[1] - own[0]) / (own[1] - own[0]) == pytest.approx(0.5, abs=0.1)


def test_what_one_frame_shows_is_rendered_in_that_frame_alone(aligned, latents, context):
    images = rendered(latents.generator, latents.codes)
    torch.testing.assert_close(greenness(images), greenness(aligned.frames.images()), atol=0.15, rtol=0)
    assert psnr(images, aligned.frames.images()) > 33
    bare = Joint(detail=False).invert(aligned, context)
    assert psnr(rendered(bare.generator, bare.codes), aligned.frames.images()) < 25


def test_a_code_without_a_key_gets_no_detail(latents, context):
    plain = latents.generator.plain_codes(latents.codes[[1]])
    mixed = rendered(latents.generator, torch.cat([plain, latents.codes[[1]]]))
    torch.testing.assert_close(mixed[:1], rendered(context.family.generator, plain), atol=1e-3, rtol=0)
    assert greenness(mixed)[1] > 0.8


def test_the_detail_moves_with_its_frame_and_ignores_grain(aligned, latents):
    frame = aligned.frames.take(0)
    grain = np.random.default_rng(0).normal(0, 4, frame.shape)
    frames = np.stack([frame, np.roll(frame, 3, 1), (frame + grain).round().clip(0, 255).astype(np.uint8)])
    same_code = torch.cat([latents.codes[[0, 0, 0], :-1], latents.codes[:, -1:]], 1)
    detail = replace(latents.generator.detail, frames=Frames(frames), codes=same_code)
    still, moved, grainy = rendered(latents.generator.of(latents.generator, detail), same_code).split(1)
    inner = (..., slice(8, -8))
    assert psnr(moved[inner], still.roll(3, 3)[inner]) > psnr(moved[inner], still[inner]) + 10
    assert psnr(grainy, still) > psnr(*to_images(frames[[0, 2]]).split(1)) + 3


def test_a_window_has_the_pixels_of_the_whole_image(latents):
    window = slice(96, 224), slice(64, 192)
    with torch.no_grad():
        part = latents.generator.render_window(latents.codes[[1]], *window).clamp(-1, 1)
    assert psnr(part, rendered(latents.generator, latents.codes[[1]])[(..., *window)]) > 55


def test_the_last_blocks_render_the_detail_at_512_px(aligned, context):
    large = replace(context, family=load_family(parsed("family.size=512").family, CPU, "encoder"))
    frames = Frames(cv2.resize(aligned.frames.take(1), (512, 512), interpolation=cv2.INTER_CUBIC)[None])
    latents = Joint().invert(replace(aligned.select([1]), frames=frames, key="large"), large)
    image = rendered(latents.generator, latents.codes)
    assert image.shape[-1] == 512
    assert psnr(downscale(image, 256), aligned.frames.images([1])) > 30


def test_an_edit_fades_the_detail_only_where_it_changes_the_face(aligned, latents, context):
    edited = edit(latents, aligned, parsed("edit=surprised").edit, context, with_unedited=False)
    weight = edited.generator.detail_weight[0, 0]
    assert weight[rectangle(MOUTH, len(weight))].median() < 0.1
    assert weight[:8, :8].min() > 0.9
    mouth = (..., *rectangle(MOUTH, 256))
    alone = rendered(context.family.generator, edited.codes)
    assert psnr(edited.frames.images()[mouth], alone[mouth]) > psnr(aligned.frames.images()[mouth], alone[mouth]) + 6


def test_the_detail_follows_phase_1_but_does_not_cancel_an_edit(aligned, latents, context):
    direction = context.family.sample_codes(1, torch.Generator().manual_seed(0)) - context.family.mean_code
    codes = latents.codes[[0]]
    source = aligned.frames.images([0])
    fixed = rendered(latents.generator, codes + 0.3 * direction)
    followed = rendered(latents.generator.following(codes), codes + 0.3 * direction)
    assert psnr(followed, source) > 32 > psnr(fixed, source) + 5


def test_the_frames_are_part_of_a_generators_cache_key(latents):
    generator = latents.generator
    other = generator.of(generator, replace(generator.detail, frames=generator.detail.frames.select([1, 0, 2])))
    keys = [make_key("stage", {"generator": each}) for each in (generator, copy.deepcopy(generator), other)]
    assert keys[0] == keys[1] != keys[2]


def test_pivotal_tuning_keeps_the_detail_of_its_pivot(aligned, context):
    pivotal = replace(parsed("inversion=pti").inversion.pivotal, steps=1, batch=1, lr=0.0)
    tuned = PTI(pivot=Joint(), pivotal=pivotal).invert(aligned, context)
    assert greenness(rendered(tuned.generator, tuned.codes[[1]])) > 0.8


@pytest.fixture(scope="module")
def sketched(aligned, latents, context):
    config = parsed(*SETTINGS, "edit=nada_sketch", "phase1.epochs=1", "phase1.steps=1", "phase2.steps=2")
    edited = edit(latents, aligned, config.edit, context, with_unedited=False)
    return edited, config.recipe, Phases.of(edited, config.recipe, context).run()


def test_a_style_gets_the_motion_step_only_on_request(sketched, context):
    edited, recipe, results = sketched
    assert list(results) == ["phase1", "phase2"]
    assert "moved" in Phases.of(edited, replace(recipe, residual_motion=True), context).run()


def test_the_phases_change_the_codes_but_not_their_keys(sketched):
    edited, _, results = sketched
    assert not torch.equal(results["phase1"].codes, edited.codes)
    assert torch.equal(results["phase1"].codes[:, -1], edited.codes[:, -1])


def test_a_stored_result_renders_its_frames_without_the_clip(sketched, context, tmp_path):
    last = sketched[2]["phase2"]
    stored = StoredResult("sketch", last.codes, last.generator, [10, 11, 12])
    write_results(tmp_path, [stored], context.family.generator, MOBILE, CPU)
    result = tempcons.load(tmp_path)
    assert psnr(result.frames, last.frames.images()) > 50
    torch.save(result.generator.state_dict(), tmp_path / "state.pt")
    for generator in load_generator_file(tmp_path / "state.pt").generator, pickle.loads(pickle.dumps(result.generator)):
        torch.testing.assert_close(rendered(generator, result.codes[[1]]), result.frames[[1]])


@pytest.mark.gpu
def test_a_gpu_renders_the_same_frames(latents):
    on_cpu = render_frames(latents.generator, latents.codes[:2], None, CPU)
    with a_gpu():
        on_gpu = render_frames(latents.generator, latents.codes[:2], None, GPU)
    assert psnr(on_gpu.images(), on_cpu.images()) > 50
