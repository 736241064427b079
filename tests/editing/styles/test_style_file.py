"""Style files: what is written comes back, edit.file takes it, and other files get a clear error."""

import pytest
import torch
from composed import parsed
from small_family import one_edit, small_family

from tempcons.base.settings.frame_filter import FULL_SHARPENING, PENCIL
from tempcons.editing.load import load_edit
from tempcons.editing.styles.file import STYLE_KIND, read_style, save_style
from tempcons.errors import ConfigError, TempconsError, WeightsError
from tempcons.networks.weights.assets import save_asset
from tempcons.run.preflight import family_for_styles

pytestmark = pytest.mark.slow

BIAS = "to_rgb1.bias"


def test_weights_survive_being_stored_in_8_bits(tmp_path):
    path = tmp_path / "mine.safetensors"
    kernel = torch.randn(128, 256, 1, 1) * torch.logspace(-2, 1, 128).view(-1, 1, 1, 1)
    save_style(path, {"kernel": kernel}, PENCIL, "mobile")
    style = read_style(path, "mobile")
    assert style.frame_filter == PENCIL
    assert path.stat().st_size < 1.1 * kernel.numel()
    assert ((style.differences["kernel"] - kernel).std(1) < 0.015 * kernel.std(1)).all()


@pytest.mark.parametrize(
    ("kind", "weights"), [("generator", "nada_sketch"), ("checkpoint", "nada-sketch"), ("generator_examples", "")]
)
def test_a_file_replaces_the_weights_of_any_style(tmp_path, kind, weights):
    path = tmp_path / "mine.safetensors"
    family = small_family()
    save_style(path, {BIAS: torch.ones(1, 3, 1, 1)}, PENCIL, "mobile")
    config = one_edit(kind, weights, file=str(path), strength=0.5)
    edit = load_edit(config, family)
    generator = edit.apply(torch.zeros(1, 8, 16), family.generator)[1]
    torch.testing.assert_close(generator.state_dict()[BIAS], family.generator.state_dict()[BIAS] + 0.5)
    assert [record["name"] for record in edit.files] == ["mine"]
    assert edit.frame_filter == PENCIL
    assert config.official_weights() == []


@pytest.mark.parametrize(
    ("kind", "header", "message"),
    [
        ("directions", {}, "is not a style file"),
        (STYLE_KIND, {"format": 3}, "update tempcons"),
        (STYLE_KIND, {"size": "large"}, "is damaged"),
        (STYLE_KIND, {"family": "ffhq"}, "set family=ffhq"),
        (STYLE_KIND, {"frame_filter": {"sparkles": 1}}, "is damaged"),
        (STYLE_KIND, {"frame_filter": {"lines": "many"}}, "from 0 to 2"),
    ],
)
def test_other_files_are_refused(tmp_path, kind, header, message):
    save_asset(tmp_path / "x.safetensors", {BIAS: torch.ones(1)}, kind, header)
    with pytest.raises(TempconsError, match=message):
        read_style(tmp_path / "x.safetensors", "mobile")


def test_weights_that_were_read_are_saved_again_without_loss(tmp_path):
    first, second = tmp_path / "first.safetensors", tmp_path / "second.safetensors"
    kernel = torch.randn(128, 256, 1, 1) * torch.logspace(-6, 1, 128).view(-1, 1, 1, 1)
    save_style(first, {"kernel": kernel, BIAS: torch.randn(3)}, PENCIL, "mobile")
    save_style(second, read_style(first, "mobile").differences, PENCIL, "mobile", size=1024)
    before = read_style(first, "mobile")
    after = read_style(second, "mobile")
    torch.testing.assert_close(after.differences, before.differences, rtol=0, atol=0)
    assert (before.size, after.size) == (256, 1024)


def test_a_file_of_format_1_is_for_256_px_and_fully_sharpened(tmp_path):
    header = {"format": 1, "family": "mobile", "frame_filter": {"smoothing": 0.1}}
    save_asset(tmp_path / "old.safetensors", {BIAS: torch.ones(1)}, STYLE_KIND, header)
    style = read_style(tmp_path / "old.safetensors", "mobile")
    assert style.size == 256
    assert style.frame_filter
    assert style.frame_filter.sharpening == FULL_SHARPENING


@pytest.mark.parametrize(
    ("trained", "device", "chosen", "used", "warns"),
    [
        (256, "cuda", "null", 256, False),
        (256, "cpu", "null", None, False),
        (1024, "cuda", "null", None, False),
        (256, "cpu", 512, 512, True),
        (1024, "cpu", 1024, 1024, False),
    ],
)
def test_a_file_is_rendered_at_the_size_that_it_was_trained_for(tmp_path, caplog, trained, device, chosen, used, warns):
    path = tmp_path / "mine.safetensors"
    save_style(path, {BIAS: torch.ones(1)}, PENCIL, "mobile", size=trained)
    config = parsed("edit=examples", f"edit.file={path}", f"family.size={chosen}")
    assert family_for_styles(config, torch.device(device)).size == used
    assert ("set family.size=256" in caplog.text) == warns


def test_a_style_of_another_generator_is_refused(tmp_path):
    path = tmp_path / "mine.safetensors"
    family = small_family()
    save_style(path, {BIAS: torch.ones(7)}, PENCIL, "mobile")
    with pytest.raises(WeightsError, match=BIAS):
        load_edit(one_edit("generator", file=str(path)), family).apply(torch.zeros(1, 8, 16), family.generator)


def test_examples_or_a_file_must_be_given():
    with pytest.raises(ConfigError, match=r"edit\.examples=FOLDER"):
        parsed("edit=examples")
