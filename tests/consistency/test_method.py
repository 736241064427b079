"""``make_consistent`` and ``prepare_phases`` on a generator that isn't ours, and that shows no face."""

import copy
import re
import subprocess
import sys

import pandas as pd
import pytest
import pytorch_lightning as pl
import torch
from pretend_gpu import GPU, a_gpu
from tiny import ROOT, same_state, state_copy, tiny_codes, tiny_generator
from torch import nn

import tempcons
from tempcons.errors import TempconsError

FRAMES, HEIGHT, WIDTH = 8, 24, 40
SHORT = ("phase1.steps=2", "phase1.epochs=1", "phase2.steps=2", "flow=dis")


class Ball(nn.Module):
    """A ball in front of a texture. Row 0 of a code is its place, and row 1 its colour."""

    def __init__(self, has_weights: bool = True) -> None:
        super().__init__()
        texture = 0.3 * nn.functional.interpolate(torch.randn(1, 3, 6, 10), (HEIGHT, WIDTH), mode="bicubic")
        self.texture = nn.Parameter(texture) if has_weights else nn.Buffer(texture)
        self.dropout = nn.Dropout(0.5)

    def forward(self, codes):
        y, x = torch.meshgrid(torch.linspace(-1, 1, HEIGHT), torch.linspace(-1.6, 1.6, WIDTH), indexing="ij")
        distance = ((x - codes[:, 0, :1, None]) ** 2 + (y - codes[:, 0, 1:2, None]) ** 2 + 1e-6).sqrt()
        inside = torch.sigmoid(20 * (0.5 - distance))[:, None]
        return self.dropout(self.texture) * (1 - inside) + inside * codes[:, 1, :, None, None].tanh()


def rolling() -> torch.Tensor:
    """The ball moves evenly, and its colour flickers."""
    codes = torch.zeros(FRAMES, 2, 3)
    codes[:, 0, 0] = torch.linspace(-0.4, 0.4, FRAMES)
    flicker = (-1) ** torch.arange(FRAMES)[:, None] * torch.tensor([0.2, -0.2, 0.2])
    codes[:, 1] = torch.tensor([0.8, -0.3, 0.2]) + flicker
    return codes


def normal(count, random):
    return torch.randn(count, 2, 3, generator=random)


def test_flicker_goes_motion_stays_and_the_callers_module_is_untouched(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    generator = Ball()
    codes = rolling()
    before = state_copy(generator)
    given = codes.clone()
    settings = "phase1.steps=20", "phase2.steps=4", "target_data=1"  # The last one keeps more of the motion.
    # Without a source, the seed decides how much motion stays.
    steady_codes = torch.stack([codes[:, 0], codes[:, 1].mean(0).expand(FRAMES, 3)], dim=1)
    source = copy.deepcopy(generator).eval()(steady_codes).detach().clamp(-1, 1)
    result = tempcons.make_consistent(generator, codes, *settings, source=source, sample_codes=normal)
    assert result.codes[:, 1].std(0).mean() < 0.7 * codes[:, 1].std(0).mean()
    assert result.codes[-1, 0, 0] - result.codes[0, 0, 0] > 0.6
    assert result.metrics["e_warp"] < 0.7 * result.metrics["direct/e_warp"]
    assert result.frames.shape == (FRAMES, 3, HEIGHT, WIDTH)
    assert isinstance(result.generator, Ball)
    torch.testing.assert_close(result.frames, result.generator(result.codes).clamp(-1, 1))
    assert not same_state(result.generator, before)
    assert same_state(generator, before)
    assert torch.equal(codes, given)
    assert generator.training
    assert generator.texture.requires_grad
    assert generator.texture.grad is None
    assert not list(tmp_path.iterdir())


def test_source_frames_make_it_in_domain_and_a_logger_gets_the_curves(tmp_path):
    generator = Ball().eval()
    codes = rolling()
    settings = "recipe=paper", "phase1.epochs=1", "phase2.epochs=1", "flow=dis", "logger=csv", f"output.root={tmp_path}"
    with torch.no_grad():
        result = tempcons.make_consistent(generator, codes, *settings, source=generator(codes).clamp(-1, 1))
    logged = pd.read_csv(next(tmp_path.rglob("metrics.csv")))
    assert logged["train/loss_m"].count() == FRAMES - 1
    assert logged["e_warp"].dropna().tolist() == pytest.approx([result.metrics["e_warp"]])


def test_a_generator_without_weights_gets_phase_1(caplog):
    codes = rolling()
    result = tempcons.make_consistent(Ball(has_weights=False), codes, *SHORT)
    assert "phase 2 is skipped" in caplog.text
    assert "phase2/e_warp" not in result.metrics
    assert not torch.equal(result.codes, codes)


def test_one_of_our_generators_is_taken_as_it_is():
    generator = tiny_generator()
    result = tempcons.make_consistent(generator, tiny_codes(generator), *SHORT)
    assert type(result.generator) is type(generator)
    assert not same_state(result.generator, state_copy(generator))


@pytest.mark.gpu
@pytest.mark.slow
def test_normalised_weights_and_codes_on_a_gpu():
    layer = nn.utils.weight_norm(nn.Linear(6, 3 * 8 * 8))
    generator = nn.Sequential(nn.Flatten(), layer, nn.Tanh(), nn.Unflatten(1, (3, 8, 8)))
    with a_gpu():
        result = tempcons.make_consistent(generator, rolling().to(GPU), *SHORT)
        assert result.frames.device == result.codes.device == GPU
    assert not torch.equal(result.generator[1].weight_v.cpu(), layer.weight_v)


def test_the_modules_train_under_a_users_trainer():
    generator = Ball()
    codes = rolling()
    phases = tempcons.prepare_phases(generator, codes, "flow=dis")
    phase1 = phases.latent_phase()
    phase2 = phases.generator_phase()
    options = {"max_steps": 3, "logger": False, "enable_checkpointing": False, "accelerator": "cpu"}
    pl.Trainer(**options).fit(phase1, phases.pairs())
    refined = phase1.refine(codes)
    pl.Trainer(**options).fit(phase2, phases.pairs(refined))
    assert not torch.equal(refined, codes)
    assert not same_state(phase2.generator.module, state_copy(generator))


class Rescaled(Ball):
    def forward(self, codes):
        return 255 * super().forward(codes)


class Detached(Ball):
    @torch.no_grad()
    def forward(self, codes):
        return super().forward(codes)


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"codes": torch.zeros(FRAMES)}, r"shape \(8,\); give a tensor \(T, ...\)"),
        ({"codes": torch.zeros(FRAMES, 1, 3)}, r"Ball fails on codes \(1, 1, 3\): IndexError"),
        ({"generator": nn.Identity()}, r"Identity gives \(1, 2, 3\) for one code"),
        ({"generator": Rescaled()}, "gives values of up to"),
        ({"generator": Detached()}, "has no gradient"),
        ({"generator": print}, "wrap it in an nn.Module"),
        ({"source": torch.zeros(FRAMES, 3, 9, 9)}, r"give \(8, 3, 24, 40\) in \[-1, 1\]"),
        ({"sample_codes": lambda count, random: torch.zeros(count, 6)}, "sample_codes gave"),
        ({"sample_codes": lambda count: None}, "sample_codes fails: TypeError"),
        ({"settings": ["edit=smile"]}, "make_consistent has no setting edit"),
        ({"settings": ["domain=in"]}, "pass source"),
        ({"settings": ["anchor=8"]}, "the frames are 0 to 7"),
    ],
)
def test_wrong_input_is_one_error(changes, message):
    arguments = {"generator": Ball(), "codes": rolling(), "settings": []} | changes
    with pytest.raises(TempconsError, match=message):
        tempcons.make_consistent(
            arguments.pop("generator"), arguments.pop("codes"), *arguments.pop("settings"), **arguments
        )


@pytest.mark.slow
def test_the_manuals_generator_gets_steadier_and_loads_nothing_of_faces_videos_or_a_run():
    example, *_ = re.findall(r"```python\n(.*?)```", (ROOT / "docs" / "own_model.md").read_text("utf-8"), re.DOTALL)
    program = f"{example}\nimport sys\nprint(*sys.modules)"
    printed = subprocess.check_output([sys.executable, "-c", program], text=True).splitlines()
    assert float(printed[-2]) > 10
    ours = [name.split(".") for name in printed[-1].split() if name.partition(".")[0] == "tempcons"]
    assert {parts[1] for parts in ours if parts[1:]} == {"base", "networks", "consistency", "consistent", "errors"}
