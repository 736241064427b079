"""Downloads from a local server that breaks off, sends a quota page, a wrong file or half a file."""

import hashlib
import re
import tarfile
import zipfile
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import pytest
import torch
from command_line import exit_code
from hydra.core.hydra_config import HydraConfig
from omegaconf import OmegaConf
from safetensors.torch import load_file
from snapshots import tiny_generator
from tiny import random_alexnet

from tempcons.base.cache import hash_file
from tempcons.commands import weights as command
from tempcons.errors import WeightsError
from tempcons.networks.weights import layouts, registry
from tempcons.networks.weights.convert import keep_convolutions
from tempcons.networks.weights.fetch import fetch, fetch_packaged
from tempcons.networks.weights.registry import Entry, record, require

pytestmark = pytest.mark.slow

PAGE = b"<!DOCTYPE html><html>Quota exceeded</html>"


@dataclass
class Site:
    """Files by path, and what goes wrong with them: "breaks off", "has no ranges" or "is called data".

    Below /resolve/ it sends on to them, as Hugging Face does.
    """

    address: str = ""
    files: dict[str, bytes] = field(default_factory=dict)
    faults: dict[str, str] = field(default_factory=dict)
    asked: list[str] = field(default_factory=list)


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    served = Site()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            if self.path.startswith("/resolve/"):
                self.send_response(302)
                self.send_header("Location", self.path.removeprefix("/resolve"))
                return self.end_headers()
            served.asked.append(f"{self.path} {self.headers['Range']}")
            data = served.files.get(self.path)
            fault = served.faults.get(self.path)
            if data is None:
                return self.send_error(404)
            found = re.fullmatch(r"bytes=(\d+)-", self.headers["Range"] or "")
            start = int(found[1]) if found and fault != "has no ranges" else 0
            if start and start >= len(data):
                return self.send_error(416)
            self.send_response(206 if start else 200)
            is_page = data == PAGE and fault != "is called data"
            self.send_header("Content-Type", "text/html" if is_page else "application/octet-stream")
            self.send_header("Content-Length", str(len(data) - start))
            self.end_headers()
            self.wfile.write(data[start : len(data) // 2] if fault == "breaks off" else data[start:])

        def log_message(self, *_: Any) -> None:
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    served.address = f"http://127.0.0.1:{server.server_port}"
    torch.save({"g_ema": tiny_generator(8).state_dict()}, tmp_path / "good.pt")
    torch.save({"g_ema": tiny_generator(16).state_dict()}, tmp_path / "wrong.pt")
    served.files = {f"/{name}.pt": (tmp_path / f"{name}.pt").read_bytes() for name in ("good", "wrong")}
    served.files["/half.pt"] = served.files["/good.pt"][:-1000]
    served.files["/page.pt"] = PAGE
    Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()
    yield served
    server.shutdown()
    server.server_close()


@pytest.fixture
def entries(site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> dict[str, Entry]:
    """The downloads of the test, instead of the published ones."""
    monkeypatch.setenv("TEMPCONS_CACHE", str(tmp_path / "cache"))
    monkeypatch.setenv("no_proxy", "*")
    monkeypatch.delenv("TEMPCONS_OFFLINE", raising=False)
    monkeypatch.setattr("tempcons.networks.weights.fetch.DRIVE", f"{site.address}/")
    found: dict[str, Entry] = {}
    monkeypatch.setattr(registry, "entries", lambda: found)
    return found


def add(entries: dict[str, Entry], name: str, *sources: str, **changes: Any) -> Entry:
    item = Entry(name, "a generator", f"sub/{name}.pt", "MIT", "https://page.invalid", "stylegan2", 8)
    entries[name] = replace(item, sources=sources, **changes)
    return entries[name]


def test_hf_endpoint_replaces_the_hub_and_no_other_host(site, entries, monkeypatch):
    monkeypatch.setattr("tempcons.networks.weights.fetch.HUB", f"{site.address}/hub")
    monkeypatch.setenv("HF_ENDPOINT", f"{site.address}/mirror/")
    site.files["/mirror/org/good.pt"] = site.files["/good.pt"]
    add(entries, "on_hub", f"{site.address}/hub/org/good.pt")
    add(entries, "elsewhere", f"{site.address}/good.pt")
    fetch(["on_hub", "elsewhere"])
    assert [request.split()[0] for request in site.asked] == ["/mirror/org/good.pt", "/good.pt"]
    monkeypatch.setenv("HF_ENDPOINT", "no-scheme")
    add(entries, "other", f"{site.address}/hub/org/good.pt")
    with pytest.raises(WeightsError, match="HF_ENDPOINT is not an address"):
        fetch(["other"])


def test_the_needed_bytes_of_a_download_are_checked_by_their_hash(site, entries):
    site.files |= {"/published": b"text half, image half", "/changed": b"TEXT half, image half"}
    pinned = {"kind": None, "first_bytes": 9, "first_bytes_sha256": hashlib.sha256(b"text half").hexdigest()}
    good, changed = (add(entries, name, f"{site.address}/{name}", **pinned) for name in ("published", "changed"))
    with pytest.raises(WeightsError, match=r"1 of 2 files(?s:.*)is not changed: SHA-256"):
        fetch(["published", "changed"])
    assert list(changed.path.parent.iterdir()) == [good.path]


def test_the_end_of_a_file_comes_from_a_server_or_from_a_local_copy(site, entries, tmp_path):
    site.files["/both"] = b"text half, image half"
    (tmp_path / "both").write_bytes(site.files["/both"])
    tail = {"kind": None, "skip_bytes": 11, "sha256": hashlib.sha256(b"image half").hexdigest()}
    items = [add(entries, name, f"{site.address}/both", **tail) for name in ("served", "copied")]
    fetch(["served", f"copied={tmp_path / 'both'}"])
    assert [item.path.read_bytes() for item in items] == [b"image half"] * 2


def test_the_text_model_is_pinned_by_revision_and_hash():
    for item in map(registry.entry, ("siglip-text", "siglip-image", "siglip-pieces")):
        assert len(item.sha256 or item.first_bytes_sha256 or "") == 64
        assert all(re.search("/resolve/[0-9a-f]{40}/", source) for source in item.sources)


def test_a_file_is_fetched_once(site, entries):
    item = add(entries, "g", f"{site.address}/good.pt")
    fetch(["g", "g"])
    fetch(["g"])
    assert item.path.read_bytes() == site.files["/good.pt"]
    assert len(site.asked) == 1
    assert [p.name for p in item.path.parent.iterdir()] == ["g.pt"]
    assert record("g")["sha256"] == hash_file(item.path)


@pytest.mark.parametrize("host", ["{address}/{file}.pt", "{address}/resolve/{file}.pt", "drive:{file}.pt"])
@pytest.mark.parametrize(
    ("file", "fault", "words"),
    [
        ("good", "breaks off", "IncompleteRead"),
        ("half", "", "damaged"),
        ("page", "", "a web page"),
        ("page", "is called data", "a web page"),
        ("wrong", "", "holds stylegan2 for 16 px"),
        ("gone", "", "Not Found"),
    ],
)
def test_bad_answers_give_one_line_and_keep_nothing_bad(file, fault, words, host, site, entries):
    """From any web server, from Hugging Face, which sends on to another address, and from Google Drive."""
    item = add(entries, "g", host.format(address=site.address, file=file))
    site.faults[f"/{file}.pt"] = fault
    with pytest.raises(WeightsError, match=words) as caught:
        fetch(["g"])
    [_, line] = str(caught.value).splitlines()
    assert line.startswith("  g: 127.0.0.1: ")
    assert "weights fetch g=FILE" in line
    assert not list(item.path.parent.iterdir())
    site.faults.clear()
    site.files[f"/{file}.pt"] = site.files["/good.pt"]
    fetch(["g"])
    assert item.path.read_bytes() == site.files["/good.pt"]
    assert [p.name for p in item.path.parent.iterdir()] == ["g.pt"]


def test_what_is_left_of_another_file_is_not_kept(site, entries):
    item = add(entries, "g", f"{site.address}/good.pt")
    item.path.parent.mkdir(parents=True)
    item.path.with_name("partial-g.pt").write_bytes(site.files["/wrong.pt"][:1000])
    fetch(["g"])
    assert item.path.read_bytes() == site.files["/good.pt"]


def test_a_truncated_archive_leaves_no_file(site, entries, tmp_path):
    with zipfile.ZipFile(tmp_path / "models.zip", "w") as archive:
        archive.writestr("g.pt", site.files["/good.pt"])
    whole = (tmp_path / "models.zip").read_bytes()
    item = add(entries, "g", "drive:models.zip#g.pt")
    for sent, words in ((whole[:-2000], "archive is damaged"), (PAGE, "a web page")):
        site.files["/models.zip"] = sent
        with pytest.raises(WeightsError, match=words):
            fetch(["g"])
        assert not list(item.path.parent.iterdir())
    site.files["/models.zip"] = whole
    fetch(["g"])
    assert [p.name for p in item.path.parent.iterdir()] == ["g.pt"]


def test_the_next_mirror_is_tried_and_one_failure_does_not_stop_the_others(site, entries):
    good = f"{site.address}/good.pt"
    names = ["a", "b", "c"]
    for name, source in zip(names, (f"{site.address}/gone.pt", f"{site.address}/wrong.pt", good), strict=True):
        add(entries, name, source, *([good] if name == "b" else []))
    with pytest.raises(WeightsError, match="1 of 3 files") as caught:
        fetch(names)
    assert "\n  a: " in str(caught.value)
    assert "\n  b: " not in str(caught.value)
    assert [entries[name].path.exists() for name in names] == [False, True, True]


@pytest.mark.parametrize("bad", ["half", "page", "wrong"])
def test_a_bad_file_in_place_is_set_aside(bad, site, entries, caplog):
    item = add(entries, "g", f"{site.address}/good.pt")
    item.path.parent.mkdir(parents=True)
    item.path.write_bytes(site.files[f"/{bad}.pt"])
    with pytest.raises(WeightsError, match="weights fetch g"):
        record("g")
    fetch(["g"])
    assert item.path.read_bytes() == site.files["/good.pt"]
    assert item.path.with_name("wrong-g.pt").read_bytes() == site.files[f"/{bad}.pt"]
    assert "wrong-g.pt" in caplog.text


def test_a_published_hash_must_fit(site, entries, tmp_path):
    digest = hash_file(tmp_path / "good.pt")
    for name, sha256 in {"whole": digest, "digits": digest[:8], "other": "0" * 64}.items():
        add(entries, name, f"{site.address}/good.pt", kind=None, sha256=sha256)
    fetch(["whole", "digits"])
    with pytest.raises(WeightsError, match="SHA-256"):
        fetch(["other"])


def test_one_file_is_extracted_from_an_archive(site, entries, tmp_path):
    with zipfile.ZipFile(tmp_path / "models.zip", "w") as archive:
        archive.writestr("../../models/g.pt", site.files["/good.pt"])
    site.files["/models.zip"] = (tmp_path / "models.zip").read_bytes()
    item = add(entries, "g", f"{site.address}/models.zip#models/g.pt")
    fetch(["g"])
    assert [p.name for p in item.path.parent.iterdir()] == ["g.pt"]
    add(entries, "h", f"{site.address}/models.zip#h.pt")
    with pytest.raises(WeightsError, match=r"no h\.pt in the archive"):
        fetch(["h"])


def test_a_local_file_is_checked_and_copied(site, entries, tmp_path):
    item = add(entries, "g")
    with pytest.raises(WeightsError, match=r"no public file was found; .* https://page\.invalid"):
        fetch(["g"])
    with pytest.raises(WeightsError, match="holds stylegan2 for 16 px"):
        fetch([f"g={tmp_path / 'wrong.pt'}"])
    with pytest.raises(WeightsError, match="No such file"):
        fetch([f"g={tmp_path / 'none.pt'}"])
    assert not item.path.exists()
    fetch([f"g={tmp_path / 'good.pt'}"])
    assert item.path.exists()
    assert (tmp_path / "good.pt").exists()


def write_wheel(folder: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A package with a clip, in a folder where pip finds it without an index."""
    info = {"METADATA": "Metadata-Version: 2.1\nName: parcel\nVersion: 1.0\n", "RECORD": ""}
    info["WHEEL"] = "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
    path = folder / "parcel-1.0-py3-none-any.whl"
    with zipfile.ZipFile(path, "w") as wheel:
        wheel.writestr("parcel/data/clip.mp4", b"frames")
        for name, text in info.items():
            wheel.writestr(f"parcel-1.0.dist-info/{name}", text)
    monkeypatch.setenv("PIP_NO_INDEX", "1")
    monkeypatch.setenv("PIP_FIND_LINKS", str(folder))
    return path


def test_one_file_is_extracted_from_a_package(entries, tmp_path, monkeypatch):
    write_wheel(tmp_path, monkeypatch)
    item = add(entries, "clip", "pip:parcel==1.0#data/clip.mp4", kind=None, sha256="594cfd26")
    fetch(["clip"])
    assert item.path.read_bytes() == b"frames"
    add(entries, "none", "pip:parcel==2.0#data/clip.mp4")
    with pytest.raises(WeightsError, match=r"pip can't download the package .*parcel==2\.0"):
        fetch(["none"])


def test_files_of_one_package_share_its_download(entries, tmp_path, monkeypatch):
    wheel = write_wheel(tmp_path, monkeypatch)
    asked = list[str]()

    def find_package(requirement, folder):
        asked.append(requirement)
        return str(wheel)

    monkeypatch.setattr("tempcons.networks.weights.fetch.find_package", find_package)
    items = [add(entries, name, "pip:parcel==1.0#data/clip.mp4", kind=None, sha256="594cfd26") for name in "ab"]
    fetch(["a", "b"])
    assert asked == ["parcel==1.0"]
    assert [item.path.read_bytes() for item in items] == [b"frames"] * 2


def test_a_whole_wheel_is_stored_unchanged(entries, tmp_path, monkeypatch):
    wheel = write_wheel(tmp_path, monkeypatch)
    item = add(entries, "all", "pip:parcel==1.0", kind=None, sha256=hash_file(wheel))
    fetch(["all"])
    assert item.path.read_bytes() == wheel.read_bytes()


def test_a_source_package_is_read_and_not_run(entries, tmp_path, monkeypatch):
    (tmp_path / "ball.ckpt").write_bytes(b"numbers")
    (tmp_path / "setup.py").write_text(f"open({str(tmp_path / 'ran')!r}, 'w')", encoding="utf-8")
    with tarfile.open(tmp_path / "ball_game-1.0.tar.gz", "w:gz") as archive:
        for name in ("setup.py", "ball.ckpt"):
            archive.add(tmp_path / name, f"ball_game-1.0/{name}")
    monkeypatch.setenv("PIP_NO_INDEX", "1")
    monkeypatch.setenv("PIP_FIND_LINKS", str(tmp_path))
    item = add(entries, "ball", "pip:ball-game==1.0#ball.ckpt", kind=None, sha256="f3c7807d")
    fetch(["ball"])
    assert item.path.read_bytes() == b"numbers"
    assert not (tmp_path / "ran").exists()


def test_a_first_run_fetches_what_the_package_index_has(site, entries, monkeypatch, caplog):
    add(entries, "large", f"{site.address}/good.pt")
    fetch_packaged(["large"])
    assert not site.asked
    assert not caplog.text
    add(entries, "small", "pip:parcel==1.0#clip.mp4", f"{site.address}/good.pt", when_needed=True)
    monkeypatch.setattr("tempcons.networks.weights.fetch.find_package", lambda *_: f"{site.address}/gone")
    fetch_packaged(["large", "small"])
    fetch_packaged(["large", "small"])
    assert caplog.text.count("first run: fetching") == 1
    assert entries["small"].path.exists()
    assert not entries["large"].path.exists()


def test_offline_mode_sends_no_request(site, entries, monkeypatch):
    add(entries, "g", f"{site.address}/good.pt")
    monkeypatch.setenv("TEMPCONS_OFFLINE", "1")
    with pytest.raises(WeightsError, match="TEMPCONS_OFFLINE is set"):
        fetch(["g"])
    assert not site.asked


def test_missing_files_are_named_with_the_command_that_brings_them(entries, monkeypatch):
    for name in ("a", "b"):
        add(entries, name)
    with pytest.raises(WeightsError, match=r"missing: a, b; python -m tempcons weights fetch a b$"):
        require(["a", "b"])
    given = {"hydra": {"overrides": {"task": ["family=ffhq", "edit=eyeglasses", "seed=3"]}}}
    monkeypatch.setattr(HydraConfig.instance(), "cfg", OmegaConf.create(given))
    with pytest.raises(WeightsError, match=r"fetch --for family=ffhq edit=eyeglasses$"):
        require(["a", "b"])
    with pytest.raises(WeightsError, match="no weights called 'aa'; did you mean a"):
        require(["aa"])


@pytest.mark.journey
def test_each_subcommand_exits_with_its_outcome(site, entries, tmp_path, capsys):
    item = add(entries, "g", f"{site.address}/good.pt")
    assert exit_code(command.main, ["fetch", "g"]) == 0
    assert item.path.exists()
    assert exit_code(command.main, ["list"]) == 0
    assert "* g " in capsys.readouterr().out
    assert exit_code(command.main, ["inspect", str(tmp_path / "good.pt")]) == 0
    assert "stylegan2 for 8 px" in capsys.readouterr().out
    assert exit_code(command.main, ["verify"]) == 0
    item.path.write_bytes(site.files["/half.pt"])
    assert exit_code(command.main, ["verify"]) == 1
    assert exit_code(command.main, ["fetch", "no-such-weights"]) == 1


def test_each_published_file_has_a_licence_and_a_check():
    """Every entry has what a user needs to know, and a layout or a hash by which it is checked."""
    kinds = {value for name, value in vars(layouts).items() if name.isupper() and isinstance(value, str)}
    listed = registry.entries()
    assert len({item.file for item in listed.values()}) == len(listed)
    for item in listed.values():
        assert item.what
        assert item.licence
        assert item.page.startswith("https://")
        assert item.kind in kinds or item.sha256
        assert all(re.match(r"https://|drive:[\w-]+|pip:[\w-]+==[\d.]+(#|$)", source) for source in item.sources)
        if item.kind in (layouts.GENERATOR, layouts.E4E, layouts.RESTYLE_PSP, layouts.MAPPER):
            assert "NVIDIA" in item.licence


def test_a_run_names_all_that_it_needs():
    needed = command.needed_weights(["family=ffhq", "edit=eyeglasses"])
    assert {"stylegan2-ada-ffhq", "e4e-ffhq", "styleclip-eyeglasses", "raft-large", "alexnet"} <= set(needed)
    assert set(needed) <= set(registry.entries())
    assert exit_code(command.main, ["fetch", "--for", "family=ffhq", "edit=eyeglases"]) == 1


@pytest.mark.parametrize("zipped", [True, False])
def test_of_alexnet_only_the_convolutions_are_kept(tmp_path, zipped):
    state = random_alexnet()
    path = tmp_path / "alexnet.pth"
    torch.save(state | {"classifier.1.weight": torch.zeros(4, 4)}, path, _use_new_zipfile_serialization=zipped)
    keep_convolutions(path)
    kept = load_file(path)
    assert kept.keys() == state.keys()
    assert all(torch.equal(kept[key], state[key]) for key in state)
