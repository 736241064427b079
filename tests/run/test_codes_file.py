"""Codes in the forms in which other tools save them."""

import numpy as np
import pytest
import torch
from safetensors.torch import save_file
from tiny import tiny_generator

import tempcons
from tempcons.errors import InputError
from tempcons.run.codes_file import in_shape, read_codes

W = torch.arange(20.0).view(4, 5)
CODES = W[:, None].repeat(1, 3, 1)
BY_NUMBER = {10: CODES[2], 11: CODES[3], 8: CODES[0], 9: CODES[1]}  # in the order of their names as text
FORMS = {
    "expanded": W[:, None].expand(4, 3, 5),
    "stacked": CODES[:, None].half(),
    "w only": W,
    "list": list(CODES.split(1)),
    "by number": BY_NUMBER,
    "by name": {f"{number}.png": code.numpy() for number, code in BY_NUMBER.items()},
    "nested": {f"{number}.png": {"img": W, "latent": code, "noise": [W]} for number, code in BY_NUMBER.items()},
    "with notes": {"mine": CODES, "fps": torch.tensor(30), "names": ["a"], "options": {"steps": 3}},
}


@pytest.mark.parametrize("form", FORMS)
def test_each_form_gives_the_same_codes(tmp_path, form):
    path = tmp_path / "codes.pt"
    torch.save(FORMS[form], path)
    assert in_shape(read_codes(path), (3, 5)).equal(CODES)


def test_an_empty_marker_is_ignored(tmp_path):
    path = tmp_path / "clip.latent"
    save_file({"samples": CODES, "latent_format_version_0": torch.empty(0)}, path)
    assert read_codes(path).equal(CODES)


@pytest.mark.parametrize("name", ["{}.pt", "frame{}/0.pt"])
def test_a_folder_is_read_in_the_order_of_its_numbers(tmp_path, name):
    for number, code in BY_NUMBER.items():
        path = tmp_path / name.format(number)
        path.parent.mkdir(exist_ok=True)
        torch.save(code[None], path)
        for other in f"._{path.name}", "preview.png":
            path.with_name(other).touch()
    assert read_codes(tmp_path).equal(CODES)


@pytest.mark.parametrize(
    ("contents", "message"),
    [
        (torch.zeros(1).expand(10**6, 10**6), "would expand to"),
        (1000 * [torch.zeros(1).expand(10**6)], "would expand to"),
        ([W, CODES], r"the shapes \(4, 3, 5\) and \(4, 5\)"),
        ({"before": W, "after": W}, r"which of 2 entries \(before, after\)"),
        ({}, "no array"),
        ([], "no array"),
    ],
)
def test_other_contents_are_one_error(tmp_path, contents, message):
    path = tmp_path / "codes.pt"
    torch.save(contents, path)
    with pytest.raises(InputError, match=message):
        read_codes(path)


def test_an_empty_folder_is_one_error(tmp_path):
    with pytest.raises(InputError, match="has no file of codes"):
        read_codes(tmp_path)


def test_a_pickled_npy_is_refused_with_a_conversion_that_works(tmp_path):
    path = tmp_path / "codes.npy"
    np.save(path, FORMS["by name"])
    with pytest.raises(InputError, match=r"pickled.*torch.save\(numpy.load\(FILE, allow_pickle=True\).tolist\(\)"):
        read_codes(path)
    torch.save(np.load(path, allow_pickle=True).tolist(), tmp_path / "new.pt")
    assert read_codes(tmp_path / "new.pt").equal(CODES)


@pytest.mark.parametrize("is_noise", [False, True])
def test_codes_of_another_space_get_a_warning(caplog, is_noise):
    generator = tiny_generator()
    codes = generator.sample_codes(4, torch.Generator().manual_seed(0))
    noise = 2.4 * codes.std() * torch.randn_like(codes)  # z is this much larger than the default generator's W
    tempcons.prepare_phases(generator, noise if is_noise else codes, "flow=dis")
    assert ("far from the generator's own" in caplog.text) == is_noise
