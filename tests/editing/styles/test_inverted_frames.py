"""Frames of an inverted clip in a style's training."""

import numpy as np
import pytest
import torch
from small_family import small_context
from tiny import tiny_lpips

from experiments.weights.generated_faces import load_base
from tempcons.api import compose
from tempcons.base.arrays import resized_square
from tempcons.base.frames import Frames
from tempcons.editing.inversion.invert import with_detail
from tempcons.editing.inversion.latents import Latents
from tempcons.editing.styles.generated import NoisyGenerator
from tempcons.editing.styles.inverted import CLOSED_FRAMES, OPEN_FRAMES, InvertedClip, InvertedPeople, choose_frames
from tempcons.editing.styles.portrait import AlignedPortrait, PortraitFolder
from tempcons.editing.styles.training import StyleTraining
from tempcons.networks.family import load_family

pytestmark = pytest.mark.slow

FRAMES = 60
BLINK = range(20, 26)


@pytest.fixture(scope="module")
def base():
    generator, mean = load_base(256)
    code = generator.sample_codes(1, torch.Generator().manual_seed(1), 0.5, mean)
    return generator.requires_grad_(False), code, AlignedPortrait.of(NoisyGenerator(generator).render(code))


@pytest.fixture(scope="module")
def clip(base, tmp_path_factory):
    """An inversion whose frames have their own detail, with one blink."""
    code = base[1]
    random = torch.Generator().manual_seed(0)
    codes = code + 0.1 * torch.randn(FRAMES, *code.shape[1:], generator=random)
    picture = resized_square(base[2].pixels, 256)
    frames = Frames(np.stack([np.roll(picture, shift, 1) for shift in range(FRAMES)]))
    context = small_context(tmp_path_factory.mktemp("cache"), load_family(compose().family, torch.device("cpu")))
    latents = with_detail(Latents(codes, np.arange(FRAMES), base[0]), frames, context)
    return InvertedClip(latents, np.isin(np.arange(FRAMES), BLINK))


def test_blinks_are_among_the_chosen_frames(clip):
    frames = choose_frames(clip)
    indices = [int((clip.latents.codes == frame.code).flatten(1).all(1).nonzero()) for frame in frames]
    assert len(set(indices)) == OPEN_FRAMES + CLOSED_FRAMES
    assert [frame.blinks for frame in frames] == [index in BLINK for index in indices]
    assert sum(frame.blinks for frame in frames) == CLOSED_FRAMES


def test_every_second_person_is_rendered_as_the_clips_generator_does(base, clip, tmp_path):
    generator, code, portrait = base
    portrait.save(tmp_path, 0)
    frame = choose_frames(clip)[0]
    inverted = InvertedPeople(tmp_path, [frame])
    module = StyleTraining(generator, code, PortraitFolder(tmp_path), tiny_lpips(), steps=2, inverted=inverted)
    with torch.no_grad():
        generated = module.generator.network.synthesis(module.select(0)[0])
        from_clip = module.generator.network.synthesis(module.select(1)[0])
        torch.testing.assert_close(from_clip, clip.latents.generator.synthesis(frame.code), atol=1e-4, rtol=0)
        assert (from_clip - generator.synthesis(frame.code)).abs().mean() > 0.01, "the noise matters"
        assert torch.equal(module.generator.network.synthesis(module.select(0)[0]), generated)
