"""Training towards a text prompt, with a small stand-in for CLIP."""

import shutil
from dataclasses import replace
from typing import Any

import pytest
import pytorch_lightning as pl
import torch
from small_family import one_edit, small_clip, small_context, small_family, stand_in_for_clip
from tiny import same_state, sample_codes, tiny_generator, tiny_mobile

from tempcons.base.cache import Cache
from tempcons.editing import text
from tempcons.editing.config import EditConfig
from tempcons.editing.edit import edit
from tempcons.editing.editor_settings import STYLE_CLIP, TextTrainingConfig
from tempcons.editing.text import MIN_CHANGE_NORM, directional_loss, global_loss
from tempcons.errors import ConfigError, WeightsError
from tempcons.faces.edited_crops import EditedCrops
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.weights import registry

pytestmark = pytest.mark.slow


def unit(*values: float) -> torch.Tensor:
    return torch.nn.functional.normalize(torch.tensor(values), dim=0)


def test_losses_are_cosine_distances():
    before = unit(1.0, 0, 0)[None]
    direction = unit(0.0, 1, 0)
    for change, expected in ((direction, 0.0), (-direction, 2.0), (unit(0.0, 0, 1), 1.0)):
        assert directional_loss(before, before + change, direction).item() == pytest.approx(expected)
    assert global_loss(torch.stack([unit(1.0, 0), unit(0.0, 1)]), unit(1.0, 0)).item() == pytest.approx(0.5)


def test_the_directional_loss_has_a_bounded_gradient_at_zero_change():
    before = unit(1.0, 2, 3)[None]
    after = before.clone().requires_grad_(True)
    [gradient] = torch.autograd.grad(directional_loss(before, after, unit(0.0, 1, 0)), [after])
    assert gradient.norm().item() == pytest.approx(1 / MIN_CHANGE_NORM, rel=1e-4)


@pytest.fixture
def cache(tmp_path, monkeypatch) -> Cache:
    stand_in_for_clip(tmp_path, monkeypatch)
    return Cache(tmp_path / "cache")


def towards(target: str, kind: str = "generator_text", **changes: Any) -> EditConfig:
    settings: dict[str, Any] = {"steps": 30, "batch": 2, "lr": 0.01, "lambda_direction": 1.0}
    training = TextTrainingConfig(**settings | changes)
    return one_edit(kind, source="green", target=target, training=training)


def with_editor(config: EditConfig, editor) -> EditConfig:
    return replace(config, definition=replace(config.single, editor=editor))


def run(config: EditConfig, cache: Cache, seed: int = 0, generator: FaceGenerator | None = None) -> EditedCrops:
    family = small_family()
    if generator is not None:
        family = replace(family, generator=generator)
    context = small_context(cache, family, seed=seed)
    return edit(*small_clip(family), with_editor(config, config.editor.prepare(context)), context)


def test_a_file_replaces_the_name_of_clip(cache, tmp_path):
    path = shutil.copy(registry.require_file(STYLE_CLIP), tmp_path / "mine.safetensors")
    own = towards("red", steps=2, clip={str(path): 1.0})
    assert own.official_weights() == []
    assert same_state(run(own, cache).generator, run(towards("red", steps=2), cache).generator.state_dict())


@torch.no_grad()
def redness(generator, codes: torch.Tensor) -> float:
    image = generator.synthesis(codes).clamp(-1, 1)
    return (image[:, 0] - image[:, 1]).mean().item()


@pytest.mark.parametrize("loss", ["lambda_direction", "lambda_global"])
def test_a_generator_learns_the_text_for_codes_that_it_has_not_seen(cache, loss):
    result = run(towards("red", **{"lambda_direction": 0.0, loss: 1.0}), cache)
    codes = sample_codes(8, torch.Generator().manual_seed(5))
    base = tiny_generator()
    assert result.domain == "out"
    assert redness(result.generator, codes) > redness(base, codes) + 0.03
    state = base.state_dict()
    changed = {name for name, value in result.generator.state_dict().items() if not torch.equal(value, state[name])}
    assert {"input.input", "conv1.conv.weight", "convs.5.conv.weight"} <= changed
    assert not [name for name in changed if name.startswith(("style.", "to_rgb", "noises."))]


def test_a_mobile_generator_learns_the_text(cache):
    base = tiny_mobile()
    codes = sample_codes(8, torch.Generator().manual_seed(5))
    result = run(towards("red"), cache, generator=base)
    assert redness(result.generator, codes) > redness(base, codes) + 0.03
    state = base.state_dict()
    changed = {name for name, value in result.generator.state_dict().items() if not torch.equal(value, state[name])}
    assert {"input.input", "conv1.weight", "blocks.2.conv2.weight"} <= changed
    assert not [name for name in changed if name.startswith(("style.", "output.", "noises.")) or "modulation" in name]


def test_layers_before_first_layer_are_frozen(cache):
    config = towards("red", steps=2)
    base = tiny_mobile()
    config = with_editor(config, replace(config.editor, first_layer=3))
    result = run(config, cache, generator=base)
    state = base.state_dict()
    changed = {name for name, value in result.generator.state_dict().items() if not torch.equal(value, state[name])}
    assert changed
    assert all(name.startswith(("blocks.1.", "blocks.2.")) for name in changed)


def test_a_mapper_learns_the_text_and_leaves_the_generator(cache):
    result = run(towards("red", "mapper_text", lambda_global=1.0, lr=0.5), cache)
    latents, _ = small_clip(small_family())
    assert result.domain == "in"
    assert torch.equal(result.generator.input.input, tiny_generator().input.input)
    assert redness(result.generator, result.codes) > redness(result.generator, latents.codes) + 0.03


def test_training_is_cached_by_prompts_settings_and_seed(cache):
    first = run(towards("red", steps=2), cache)
    again = run(towards("red", steps=2), cache)
    assert first.key == again.key
    weaker = run(
        one_edit(
            "generator_text",
            source="green",
            target="red",
            strength=0.5,
            training=towards("red", steps=2).editor.training,
        ),
        cache,
    )
    assert weaker.key != first.key
    assert len(list(cache.root.glob("text/*/manifest.json"))) == 1
    run(towards("blue", steps=2), cache), run(towards("red", steps=3), cache)
    run(towards("red", steps=2), cache, seed=1)
    assert len(list(cache.root.glob("text/*/manifest.json"))) == 4
    names = [record["name"] for record in cache.info(first.folder)["weights"]]
    assert names == ["red"]


class StopInSecondEpoch(pl.Callback):
    """Ctrl-C."""

    def on_train_batch_end(self, trainer, pl_module, outputs, batch, batch_idx):
        if trainer.current_epoch == 1:
            raise KeyboardInterrupt


class StopAtTheEnd(pl.Callback):
    """Ctrl-C after the last step."""

    def on_train_end(self, trainer, pl_module):
        raise KeyboardInterrupt


@pytest.mark.parametrize("stop", [StopInSecondEpoch, StopAtTheEnd])
def test_a_resumed_training_equals_an_uninterrupted_one(cache, tmp_path, monkeypatch, stop):
    monkeypatch.setattr(text, "EPOCH_STEPS", 3)
    unbroken = run(towards("red", steps=6), Cache(tmp_path / "unbroken"))
    fit = text.fit
    monkeypatch.setattr(text, "fit", lambda *args, **options: fit(*args, **options, callbacks=[stop()]))
    with pytest.raises(KeyboardInterrupt):
        run(towards("red", steps=6), cache)
    monkeypatch.setattr(text, "fit", fit)
    resumed = run(towards("red", steps=6), cache)
    assert torch.equal(resumed.generator.conv1.conv.weight, unbroken.generator.conv1.conv.weight)


def test_divergence_and_indistinguishable_prompts_are_refused(cache):
    with pytest.raises(ConfigError, match="lower learning rate"):
        run(towards("red", steps=3, lr=1e30), cache)
    with pytest.raises(WeightsError, match="no change from 'green' to 'gray'"):
        run(towards("gray"), cache)
