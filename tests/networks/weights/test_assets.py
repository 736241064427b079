"""The weights that come with the package: light, each with licence and card."""

import re
from fnmatch import fnmatch

import pytest
import torch

from tempcons.errors import WeightsError
from tempcons.networks.weights.assets import (
    ASSETS,
    list_assets,
    load_asset,
    load_state,
    read_asset,
    save_asset,
    save_state,
)

MEGABYTES = 30


def test_all_together_are_light():
    folders = ASSETS, ASSETS.parent / "studio/filters/ready_made", ASSETS.parent / "studio/effects/bundled"
    assert sum(path.stat().st_size for folder in folders for path in folder.iterdir()) < MEGABYTES * 1e6


@pytest.mark.parametrize("name", list_assets())
def test_each_has_licence_and_card(name):
    record = load_asset(name).record
    assert record["licence"].startswith(("Apache-2.0", "CC BY-NC-SA 4.0", "NVIDIA Source Code License"))
    assert len((ASSETS / record["card"]).read_text(encoding="utf-8")) > 100


@pytest.mark.parametrize("name", list_assets())
def test_the_notice_lists_each_under_its_licence(name):
    notice = (ASSETS.parents[1] / "NOTICE").read_text(encoding="utf-8")
    sections = dict(zip(("Apache", "NVIDIA", "CC BY-"), re.split(r"\n(?=NVIDIA|CC BY)", notice), strict=True))
    patterns = re.findall(r"[\w*]+", sections[load_asset(name).record["licence"][:6]])
    assert any(fnmatch(name, pattern) for pattern in patterns)


@pytest.mark.parametrize("name", list_assets())
def test_nothing_has_overflowed_half_precision(name):
    assert all(value.isfinite().all() for value in load_asset(name).tensors.values())


def test_tensors_and_settings_come_back(tmp_path):
    tensors = {"a": torch.randn(3), "n": torch.tensor([1, 2])}
    save_asset(tmp_path / "x.safetensors", tensors, "mapper", {"rows": 4})
    asset = read_asset(tmp_path / "x.safetensors", "mapper")
    assert asset.config == {"rows": 4}
    assert asset.tensors["a"].dtype == torch.float32
    torch.testing.assert_close(asset.tensors["a"], tensors["a"], rtol=1e-3, atol=1e-3)
    save_state(tmp_path / "run.safetensors", tensors, {})
    assert torch.equal(load_state(tmp_path / "run.safetensors")[0]["a"], tensors["a"])


def test_other_and_damaged_files_are_refused(tmp_path):
    path = tmp_path / "x.safetensors"
    with pytest.raises(WeightsError, match="No such file"):
        read_asset(path, "mapper")
    save_asset(path, {"a": torch.zeros(3)}, "mapper", {})
    with pytest.raises(WeightsError, match="holds mapper, not encoder"):
        read_asset(path, "encoder")
    path.write_bytes(path.read_bytes()[:-4])
    with pytest.raises(WeightsError, match=r"x\.safetensors"):
        read_asset(path, "mapper")
    with pytest.raises(WeightsError, match="did you mean encoder"):
        load_asset("encodr", "encoder")
