"""Complete fits: reproducibility, resuming after an interruption, several processes, gradient checkpointing."""

import copy
import logging
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
import pytorch_lightning as pl
import torch
from pytorch_lightning.utilities.exceptions import SIGTERMException
from small_family import phases_of, small_context
from tiny import CPU, FRAMES, same_state, state_copy, tiny_codes, tiny_edited, tiny_generator, tiny_recipe
from torch import Tensor

from tempcons.base.cache import make_key
from tempcons.consistency.driver import Phases
from tempcons.consistency.edited_video import Domain, Rendering
from tempcons.consistency.monitoring.curves import CurveRecord, gradient_norms, load_curve
from tempcons.consistency.monitoring.mask_images import load_masks
from tempcons.consistency.settings import PhaseSettings, build_recipe
from tempcons.errors import ConfigError
from tempcons.networks.training.callbacks import load_epochs
from tempcons.networks.training.fit import fit
from tempcons.networks.training.settings import TrainerConfig

PHASES = pytest.mark.parametrize("phase", ["phase1", "phase2"])


def run_phase(phase: str, root: Path, trainer: TrainerConfig = CPU, domain: Domain = "in", **changes: Any) -> Rendering:
    """Run three epochs of a phase; phase 2 uses Muon."""
    kernels = PhaseSettings(1e-3, 3, "cosine", kernel_lr=1e-2)
    recipe = tiny_recipe(**{"phase1": PhaseSettings(0.02, 3), "phase2": kernels} | changes)
    phases = phases_of(tiny_edited(domain), recipe, root / "cache", trainer=trainer, seed=4, metrics_every=1)
    return phases.refine_codes() if phase == "phase1" else phases.tune_generator()


@pytest.fixture(scope="module")
def finished(tmp_path_factory) -> Path:
    """The root of the fits that others are compared with. Its cache trains each of them once."""
    return tmp_path_factory.mktemp("finished")


def trained_state(result: Rendering) -> dict[str, Tensor]:
    """Return the codes, which phase 1 changes, and the weights, which phase 2 changes."""
    return {"codes": result.codes, **result.generator.state_dict()}


def logged(result: Rendering, name: str) -> list[float]:
    return [epoch[name] for epoch in load_epochs(result.folder)]


def check_equal(first: Rendering, second: Rendering) -> None:
    torch.testing.assert_close(trained_state(first), trained_state(second), rtol=0, atol=0)


@pytest.mark.parametrize(("phase", "error"), [("phase1", RuntimeError), ("phase2", KeyboardInterrupt)])
def test_interrupted_phase_resumes_to_the_same_result(tmp_path, finished, monkeypatch, phase, error):
    """A failure after an epoch, such as in a callback, doesn't lose the epoch."""
    epochs, measure = [], CurveRecord.on_train_epoch_end

    def stop_in_the_second(self: CurveRecord, trainer: Any, module: Any) -> None:
        epochs.append(module.current_epoch)
        if len(epochs) == 2:
            raise error
        measure(self, trainer, module)

    with monkeypatch.context() as patch:
        patch.setattr(CurveRecord, "on_train_epoch_end", stop_in_the_second)
        with pytest.raises(error):
            run_phase(phase, tmp_path / "stopped")
        torch.rand(3)  # another process has other random numbers
        resumed = run_phase(phase, tmp_path / "stopped")
    assert epochs == [0, 1, 2]
    assert logged(resumed, "epoch") == [0, 2]
    unbroken = run_phase(phase, finished)
    check_equal(resumed, unbroken)
    curves = [[point.get("train/loss") for point in load_curve(result.folder)] for result in (resumed, unbroken)]
    assert curves[0] == curves[1]
    assert len(curves[0]) == logged(unbroken, "step")[-1] + 1
    assert not list(tmp_path.rglob("*.ckpt"))


@pytest.mark.parametrize(
    ("phase", "epochs", "length", "step", "workers"),
    [
        ("phase2", 1, 12, 4, 0),
        ("phase2", 1, 12, 6, 0),
        ("phase2", 2, 12, 12, 1),
        ("phase1", 3, 12, 14, 1),
        ("phase1", 1, 17, 14, 0),
    ],
)
@pytest.mark.slow
def test_a_phase_resumes_within_an_epoch_to_the_same_result(
    tmp_path, finished, monkeypatch, phase, epochs, length, step, workers
):
    """The video has 12 pairs."""
    monkeypatch.setattr("tempcons.networks.training.callbacks.SAVE_EVERY_S", 0)
    changes = {"pairs": "both", phase: PhaseSettings(1e-3, epochs, "cosine", 1e-2, length, repeat_pairs=True)}
    unbroken = run_phase(phase, finished, **changes)
    steps = []

    def stop_once(self, trainer, *_):
        steps.append(trainer.global_step)
        if len(steps) == step + 1:
            raise KeyboardInterrupt

    monkeypatch.setattr(CurveRecord, "on_train_batch_start", stop_once)
    with pytest.raises(KeyboardInterrupt):
        run_phase(phase, tmp_path / "stopped", **changes)
    resumed = run_phase(phase, tmp_path / "stopped", replace(CPU, workers=workers), **changes)
    assert steps[step + 1] >= step - 1, "at most a validated step is repeated"
    check_equal(resumed, unbroken)
    assert load_curve(resumed.folder) == load_curve(unbroken.folder)
    assert logged(resumed, "e_warp") == logged(unbroken, "e_warp")


@PHASES
@pytest.mark.slow
def test_phase_interrupted_after_its_last_epoch_is_not_retrained(tmp_path, finished, monkeypatch, phase):
    unbroken = run_phase(phase, finished)
    epochs = []
    monkeypatch.setattr(
        CurveRecord, "on_train_epoch_end", lambda self, trainer, _: epochs.append(trainer.current_epoch)
    )
    with monkeypatch.context() as patch:
        patch.setattr(
            "tempcons.consistency.additions.sharpness_guard.render_frames", Mock(side_effect=KeyboardInterrupt)
        )
        with pytest.raises(KeyboardInterrupt):
            run_phase(phase, tmp_path / "stopped")
    resumed = run_phase(phase, tmp_path / "stopped")
    assert epochs == logged(resumed, "epoch") == [0, 1, 2]
    check_equal(resumed, unbroken)


@PHASES
def test_phase_changes_the_result_and_lowers_the_loss(tmp_path, phase):
    result = run_phase(phase, tmp_path, alpha=1.0, phase1=PhaseSettings(0.5, 3))
    edited = tiny_edited()
    before = trained_state(edited)
    assert any(not torch.equal(value, before[name]) for name, value in trained_state(result).items())
    losses = logged(result, "loss")
    assert len(losses) == 3
    assert losses[-1] < losses[0]
    assert len(result.frames) == FRAMES
    for name in ("e_warp", "lpips", "sharpness"):
        assert len(logged(result, name)) == 3


@pytest.mark.parametrize("domain", ["in", "out"])
def test_masks_of_a_few_frames_are_saved(tmp_path, domain):
    masks = load_masks(run_phase("phase2", tmp_path, domain=domain, phase2=PhaseSettings(1e-3, 1)).folder)
    assert list(masks) == [40, 48]
    for mask in masks.values():
        assert (mask.difference is None) == (domain == "out")
        assert (mask.visible == 1).all()
        assert 0 <= mask.fused.min() <= mask.fused.max() <= 1


def test_phase_key_depends_only_on_settings_that_the_phase_uses(tmp_path):
    """A sweep over lambda_r runs phase 1 once."""
    plain = small_context(tmp_path)
    recipe = tiny_recipe()
    keys = {
        (name, phase): make_key(phase, Phases.of(tiny_edited(), *fit).key(phase))
        for name, fit in {
            "plain": (recipe, plain),
            "lambda_r": (tiny_recipe(lambda_r=5.0), plain),
            "alpha": (tiny_recipe(alpha=0.5), plain),
            "seed": (recipe, replace(plain, seed=1)),
            "workers": (recipe, replace(plain, trainer=replace(CPU, workers=2))),
        }.items()
        for phase in ("phase1", "phase2")
    }
    same = {key for key, value in keys.items() if value == keys["plain", key[1]] and key[0] != "plain"}
    assert same == {("lambda_r", "phase1"), ("alpha", "phase2"), ("workers", "phase1"), ("workers", "phase2")}


@pytest.mark.slow
def test_measuring_curves_and_gradients_changes_no_result(tmp_path):
    recipe = tiny_recipe(mapper="motion", phase1=PhaseSettings(1.0, 1), phase2=PhaseSettings(1e-3, 1))
    edited = tiny_edited()
    results = []
    for context in (small_context(tmp_path), small_context(tmp_path, metrics_every=1, log_gradients=True)):
        results.append(Phases.of(edited, recipe, context).run("both")["phase2"])
    check_equal(*results)
    assert ["gradient/photo" in load_curve(result.folder)[0] for result in results] == [False, True]


def test_gradient_norms_are_those_of_each_term():
    a, b = (torch.ones((), requires_grad=True) for _ in range(2))
    terms = {"both": 3 * a + 4 * b, "one": 2 * a, "skipped": torch.zeros(())}
    assert gradient_norms(terms, [a, b]) == {"both": 5, "one": 2, "skipped": 0}


def test_diverging_fit_raises(tmp_path):
    with pytest.raises(ConfigError, match=r"phase1 \(tiny\): training diverged in epoch \d: loss is .*learning rate"):
        run_phase("phase1", tmp_path, phase1=PhaseSettings(1e30, 3))


@pytest.mark.slow
def test_checkpointing_changes_no_result(tmp_path, finished):
    result = run_phase("phase2", tmp_path, replace(CPU, checkpointing=True))
    torch.testing.assert_close(trained_state(result), trained_state(run_phase("phase2", finished)))


def test_checkpointing_saves_memory():
    def kept_bytes(checkpointing: bool) -> int:
        generator = tiny_generator().requires_grad_(True)
        sizes = {}
        generator.checkpointing = checkpointing

        def pack(tensor: Tensor) -> Tensor:
            sizes[tensor.untyped_storage().data_ptr()] = tensor.untyped_storage().nbytes()
            return tensor

        with torch.autograd.graph.saved_tensors_hooks(pack, lambda tensor: tensor):
            images = generator.synthesis(tiny_codes(generator, 8))
        return sum(sizes.values()) * bool(images.numel())

    assert kept_bytes(True) < 0.7 * kept_bytes(False)


def test_more_devices_than_gpus_are_refused(tmp_path, monkeypatch):
    monkeypatch.setattr(torch.cuda, "device_count", lambda: 2)
    monkeypatch.setattr("tempcons.networks.training.gpu.gpu_problem", lambda: None)
    with pytest.raises(ConfigError, match=r"trainer\.devices = 3, but there are 2 GPUs"):
        run_phase("phase1", tmp_path, replace(CPU, accelerator="auto", devices=3))


@pytest.mark.slow
@pytest.mark.usefixtures("fork_server")
def test_two_processes_match_one_process(tmp_path, caplog):
    """Two devices with a pair each take the steps of one device with two."""
    caplog.set_level(logging.ERROR)
    once = {"phase2": PhaseSettings(1e-3, 1), "lambda_r": 0.0}
    one = run_phase("phase2", tmp_path / "one", pairs_per_step=2, **once)
    two = run_phase("phase2", tmp_path / "two", replace(CPU, devices=2), **once)
    assert not same_state(two.generator, state_copy(tiny_generator()))
    torch.testing.assert_close(trained_state(two), trained_state(one), atol=2e-5, rtol=1e-3)
    losses = [logged(result, "loss") for result in (one, two)]
    assert losses[0] == pytest.approx(losses[1], rel=1e-3)


class Steps(pl.Callback):
    def on_train_epoch_end(self, trainer, pl_module):
        pl_module.log("clip", trainer.gradient_clip_val)


@PHASES
def test_a_users_callbacks_and_trainer_arguments_reach_the_phase(tmp_path, phase):
    callbacks = {
        "mine": {"_target_": f"{__name__}.Steps"},
        "rates": {"_target_": "pytorch_lightning.callbacks.LearningRateMonitor"},
        "best": {"_target_": "pytorch_lightning.callbacks.ModelCheckpoint", "monitor": "loss"},
    }
    settings = {name: getattr(CPU, name) for name in vars(CPU).keys() - {"arguments", "callbacks", "root_dir"}}
    trainer = TrainerConfig.from_settings(settings | {"gradient_clip_val": 0.5, "max_epochs": 2}, callbacks)
    result = run_phase(phase, tmp_path, replace(trainer, root_dir=str(tmp_path / "run")))
    assert logged(result, "clip") == [0.5, 0.5]
    assert len(list((tmp_path / "run" / phase).rglob("*.ckpt"))) == 1
    assert trainer.alone().cache_key() == CPU.cache_key() != trainer.cache_key(), "an inversion is reused"


def test_an_unknown_phase_is_refused(tmp_path):
    with pytest.raises(ConfigError, match="direct, latent, generator, both"):
        phases_of(tiny_edited(), tiny_recipe(), tmp_path).run("phase1")


@pytest.mark.parametrize("create", ["latent_phase", "generator_phase"])
def test_an_own_trainer_gives_the_callback_and_saves_the_recipe_as_plain_values(tmp_path, create):
    phases = phases_of(tiny_edited(), tiny_recipe(lambda_r=7.0), tmp_path)
    module = getattr(phases, create)()
    callback = copy.copy(module.flow_masks)
    trainer = pl.Trainer(
        accelerator="cpu", max_steps=1, log_every_n_steps=1, callbacks=[callback], default_root_dir=tmp_path
    )
    trainer.fit(module, phases.pairs())
    assert module.flow_masks is callback
    assert module.hparams.lambda_r == 7
    checkpoint = torch.load(trainer.checkpoint_callback.best_model_path, weights_only=True)
    assert build_recipe(checkpoint["hyper_parameters"]) == phases.plan.phases[module.phase_name].recipe


def test_the_progress_line_counts_towards_the_last_step(tmp_path, monkeypatch, caplog):
    class Line(pl.LightningModule):
        def __init__(self):
            super().__init__()
            self.weight = torch.nn.Parameter(torch.ones(()))

        def training_step(self, batch, index):
            return self.weight.square()

        def configure_optimizers(self):
            return torch.optim.SGD(self.parameters(), 0.1)

    monkeypatch.setattr("tempcons.networks.training.callbacks.LOG_EVERY_S", 0)
    caplog.set_level(logging.INFO)
    fit(Line(), torch.utils.data.DataLoader(range(5)), tmp_path, CPU, "line", steps=12)
    assert [message for message in caplog.messages if ": step " in message][-1] == "line: step 12 of 12"


@pytest.mark.parametrize(
    ("stop", "raised"),
    [(SystemExit(144), SystemExit), (KeyboardInterrupt(), KeyboardInterrupt), (SIGTERMException(), KeyboardInterrupt)],
)
def test_only_a_stop_by_the_user_is_an_interrupt(tmp_path, monkeypatch, stop, raised):
    monkeypatch.setattr(CurveRecord, "on_train_start", Mock(side_effect=stop))
    with pytest.raises(raised) as ended:
        run_phase("phase1", tmp_path)
    assert raised is not SystemExit or ended.value.code == 144
