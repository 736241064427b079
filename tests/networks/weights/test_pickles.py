"""Hostile and damaged files: nothing in them runs, and each gives one clear error."""

import os
import pickle
import time
import zipfile
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import torch
from safetensors.torch import save_file
from snapshots import Persistent, install_names, tiny_generator, write_module, write_snapshot

from tempcons.errors import WeightsError
from tempcons.networks.weights import registry
from tempcons.networks.weights.load import inspect, load_generator, load_tensor
from tempcons.networks.weights.pickles import read_pickle

pytestmark = pytest.mark.slow

OLD_HEADER = b"".join(pickle.dumps(v, 2) for v in (0x1950A86A20F9469CFC6C, 1001, {"little_endian": True}))


class Call:
    """Pickles as a call of ``function`` with ``arguments``."""

    def __init__(self, function: Callable, *arguments: Any) -> None:
        self.function = function
        self.arguments = arguments

    def __reduce__(self) -> tuple:
        return self.function, self.arguments


def plain(path: Path, value: Any) -> None:
    path.write_bytes(pickle.dumps(value, 2))


def torch_zip(path: Path, value: Any) -> None:
    torch.save(value, path)


def torch_legacy(path: Path, value: Any) -> None:
    torch.save(value, path, _use_new_zipfile_serialization=False)


@pytest.fixture
def proof(tmp_path: Path) -> Path:
    return tmp_path / "it_ran"


def refused(path: Path, proof: Path, message: str = "weights: ") -> None:
    began = time.monotonic()
    with pytest.raises(WeightsError, match=message) as caught:
        load_generator(path)
    assert str(path) in str(caught.value)
    assert not proof.exists(), "the file's code was executed"
    assert time.monotonic() - began < 10


@pytest.mark.parametrize("write", [plain, torch_zip, torch_legacy])
@pytest.mark.parametrize("function", [os.system, eval, exec, getattr, __import__, open, registry.entry])
def test_calls_are_refused_by_name(function, write, tmp_path, proof):
    text = f"touch {proof}" if function is os.system else f"open({str(proof)!r}, 'w')"
    write(tmp_path / "evil.pt", {"g_ema": [Call(function, text)]})
    refused(tmp_path / "evil.pt", proof, rf"names \w[\w.]*\.{function.__name__}")


@pytest.mark.parametrize("write", [plain, torch_zip, torch_legacy])
def test_calls_inside_of_calls_are_refused(write, tmp_path, proof):
    reach = Call(getattr, Call(__import__, "os"), "system")
    write(tmp_path / "evil.pt", Call(torch._utils._rebuild_parameter, Call(map, reach, [f"touch {proof}"])))
    refused(tmp_path / "evil.pt", proof, "names")


def test_attack_inside_a_nested_storage_is_refused(tmp_path, proof):
    nested = OLD_HEADER + pickle.dumps(Call(os.system, f"touch {proof}"), 2)
    plain(tmp_path / "evil.pkl", Call(torch.storage._load_from_bytes, nested))
    refused(tmp_path / "evil.pkl", proof)


def test_source_text_of_a_saved_module_is_not_run(tmp_path, proof, monkeypatch):
    install_names(monkeypatch)
    network = Persistent("Evil", {"_parameters": {}, "_buffers": {}, "_modules": {}})
    network.meta["module_src"] = f"open({str(proof)!r}, 'w')"
    plain(tmp_path / "evil.pkl", {"G_ema": network})
    refused(tmp_path / "evil.pkl", proof, "no supported network")


TRICKS = {
    "call of a result": b"\x80\x02ccollections\nOrderedDict\n)R)R.",
    "path through a good module": b"\x80\x04\x8c\x05torch\x8c\x10storage.os.system\x93.",
    "name from a number": b"\x80\x04K\x01K\x02\x93.",
    "old instance operation": b"(S'touch x'\nios\nsystem\n.",
    "old object operation": b"\x80\x02(cos\nsystem\nS'touch x'\no.",
    "extension registry": b"\x80\x02\x82\x01.",
    "persistent text": b"\x80\x02Pposix.system\n.",
    "attribute of a class": b"\x80\x02ccollections\nOrderedDict\nN}U\x01xK\x01s\x86b.",
    "attribute of a function": b"\x80\x02ctorch._utils\n_rebuild_tensor_v2\nN}U\x0c__defaults__K\x01s\x86b.",
    "array of objects": b"\x80\x02cnumpy\ndtype\nX\x01\x00\x00\x00O\x85R.",
    "memo that is not there": b"\x80\x02h\x07.",
    "memo of 64 GB": b"\x80\x02K\x01r\xff\xff\xff\xff.",
    "mark that is not there": b"\x80\x02t.",
    "nothing on the stack": b"\x80\x02.",
}


@pytest.mark.parametrize("trick", TRICKS)
def test_pickle_tricks_are_refused(trick, tmp_path, proof):
    (tmp_path / "evil.pkl").write_bytes(TRICKS[trick])
    refused(tmp_path / "evil.pkl", proof)
    assert torch._utils._rebuild_tensor_v2.__defaults__ == (None,)


@pytest.mark.parametrize("container", ["plain", "legacy", "zip"])
def test_30_megabytes_of_marks_are_refused_at_once(container, tmp_path, proof):
    marks = b"\x80\x02" + b"(" * 30_000_000
    if container == "zip":
        with zipfile.ZipFile(tmp_path / "evil.pt", "w") as archive:
            archive.writestr("evil/data.pkl", marks)
    else:
        (tmp_path / "evil.pt").write_bytes(marks if container == "plain" else OLD_HEADER + marks)
    refused(tmp_path / "evil.pt", proof)


def test_archives_that_unpack_to_more_than_they_are(tmp_path, proof):
    torch.save({"g_ema": tiny_generator(8).state_dict()}, tmp_path / "good.pt")
    with (
        zipfile.ZipFile(tmp_path / "good.pt") as good,
        zipfile.ZipFile(tmp_path / "bomb.pt", "w", zipfile.ZIP_DEFLATED) as bomb,
    ):
        for name in good.namelist():
            bomb.writestr(name, good.read(name))
        bomb.writestr("good/data/99", bytes(10_000_000))
    refused(tmp_path / "bomb.pt", proof, "torch.save did not write")


def test_a_tensor_that_repeats_one_number_to_fill_the_memory(tmp_path, proof):
    torch.save({"g_ema": {"conv1.conv.modulation.weight": torch.zeros(1).expand(1 << 40)}}, tmp_path / "bomb.pt")
    refused(tmp_path / "bomb.pt", proof, "fewer numbers")


def test_arrays_of_objects_are_not_unpickled(tmp_path, proof):
    np.save(tmp_path / "evil.npy", np.array([Call(os.system, f"touch {proof}")], object), allow_pickle=True)
    with pytest.raises(WeightsError, match=r"evil\.npy: pickled objects"):
        load_tensor(tmp_path / "evil.npy")
    assert not proof.exists()


def written(kind: str, folder: Path) -> Path:
    g = tiny_generator(8)
    mean = torch.zeros(16)
    if kind == "snapshot":
        return write_snapshot(folder / "whole.pkl", g, mean)
    if kind == "module":
        return write_module(folder / "whole.pt", g, mean)
    if kind == "safetensors":
        save_file({k: v.contiguous() for k, v in g.state_dict().items()}, folder / "whole.safetensors")
        return folder / "whole.safetensors"
    torch.save({"g_ema": g.state_dict()}, folder / "whole.pt", _use_new_zipfile_serialization=kind == "zip")
    return folder / "whole.pt"


@pytest.mark.parametrize("kind", ["zip", "legacy", "snapshot", "module", "safetensors"])
def test_damaged_files_give_one_error(kind, tmp_path, monkeypatch):
    install_names(monkeypatch)
    whole = written(kind, tmp_path)
    load_generator(whole)
    data = whole.read_bytes()
    damaged = tmp_path / f"damaged{whole.suffix}"
    for fraction in (0.001, 0.1, 0.5, 0.9, 0.999):
        damaged.write_bytes(data[: int(len(data) * fraction)])
        with pytest.raises(WeightsError, match="damaged"):
            load_generator(damaged)
    random = np.random.default_rng(0)
    for _ in range(30):
        flipped = bytearray(data)
        for position in random.integers(0, len(data), 3):
            flipped[position] = random.integers(0, 256)
        damaged.write_bytes(flipped)
        try:
            load_generator(damaged)
        except WeightsError as error:
            assert str(damaged) in str(error)


def test_files_that_are_no_weights_say_so(tmp_path):
    (tmp_path / "empty.pt").touch()
    (tmp_path / "page.pt").write_text("\n<html>too many downloads</html>", encoding="utf-8")
    with zipfile.ZipFile(tmp_path / "images.zip", "w") as archive:
        archive.writestr("a.png", b"")
    cases = {
        "empty.pt": "empty",
        "none.pt": "no such file",
        "page.pt": "a web page",
        "images.zip": "torch.save",
    }
    for name, message in cases.items():
        with pytest.raises(WeightsError, match=message):
            inspect(tmp_path / name)


@pytest.mark.parametrize("write", [plain, torch_zip, torch_legacy])
def test_what_else_a_training_saves_is_read(write, tmp_path):
    write(tmp_path / "last.pt", {"state": {"a": torch.ones(2)}, "milestones": Counter([3]), "precision": torch.float16})
    contents = read_pickle(tmp_path / "last.pt")
    assert contents["milestones"][3] == 1
    torch.testing.assert_close(contents["state"]["a"], torch.ones(2))
