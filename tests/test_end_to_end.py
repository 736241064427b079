"""End-to-end runs with small random networks: every phase in both domains, caching, and output files."""

import itertools
import json
import math
import re
import time
import traceback
from collections.abc import Iterator
from contextlib import nullcontext
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import patch

import av
import numpy as np
import pytest
import pytorch_lightning as pl
from command_line import train
from composed import parsed
from shared_work import share_families
from tiny import ROOT
from tiny_assets import random_weights
from tiny_family import face_clip
from torch.nn.functional import normalize

import tempcons
from tempcons.base.cache import find_damage
from tempcons.base.frames import to_frames
from tempcons.consistency.settings import PHASES
from tempcons.errors import InputError, NotCachedError
from tempcons.networks.weights import registry
from tempcons.run import pipeline
from tempcons.run.stages import reference_frames
from tempcons.run.sweep.search import check_objective

pytestmark = pytest.mark.slow

FRAMES = 6
PACKAGE = Path(tempcons.__file__).parent
VIDEOS = {
    "direct": [],
    "latent": ["phase1"],
    "generator": ["phase2"],
    "both": ["phase1", "phase2"],
    "full": ["phase1", "phase2"],
}


@dataclass(frozen=True)
class Base:
    """A folder with a clip, the outputs of runs, and their cache."""

    folder: Path

    def settings(self, *overrides: str) -> list[str]:
        """Return the settings for a run of a few steps."""
        return [
            f"clip.path={self.folder}/talk.mp4",
            f"align.landmarks_path={self.folder}/points.npy",
            f"output.root={self.folder}/outputs",
            f"output.cache={self.folder}/cache",
            "inversion.codes.steps=3",
            "phase1.epochs=1",
            "phase2.epochs=1",
            "phase1.steps=2",
            "phase2.steps=2",
            "trainer=cpu",
            "trainer.precision=32-true",
            "logger.wandb=disabled",
            *overrides,
        ]

    def run(self, name: str, *overrides: str) -> Path:
        folder = self.folder / "outputs" / name
        config = parsed(*self.settings(*overrides))
        for key in pipeline.run_pipeline(config, folder):  # a search accepts whatever any of these runs logs
            check_objective(key, list(config.baselines))
        return folder


@pytest.fixture(scope="module")
def base(tmp_path_factory) -> Iterator[Base]:
    folder = tmp_path_factory.mktemp("runs")
    face_clip(folder, FRAMES, sound_s=0.25)
    with random_weights(folder / "weights"), pytest.MonkeyPatch.context() as patches:
        share_families(patches)
        yield Base(folder)


@pytest.fixture(scope="module")
def first(base) -> Path:
    """The output of the default run, which fills the cache."""
    return base.run("first")


def read(folder: Path, name: str) -> Any:
    return json.loads((folder / name).read_text(encoding="utf-8"))


def count_frames_and_audio(path: Path) -> tuple[int, int]:
    """Count the frames and audio streams of a video."""
    with av.open(str(path)) as video:
        return sum(1 for _ in video.decode(video=0)), len(video.streams.audio)


@pytest.mark.parametrize("edit", ["smile", "nada_sketch"])
@pytest.mark.parametrize("phase", PHASES)
def test_every_phase_in_both_domains(base, phase, edit):
    folder = base.run(f"{edit}_{phase}", f"edit={edit}", f"phase={phase}")
    metrics = read(folder, "metrics.json")
    assert [name for name in metrics if name.startswith("phase")] == VIDEOS[phase]
    rendered = metrics["conditions"]["frames"]
    assert rendered == FRAMES  # the clip is so short that all its frames are reference frames
    is_moved = phase != "direct" and (phase != "full" or edit == "nada_sketch")  # reference frames aren't moved
    assert ("moved" in metrics) == is_moved
    for name in ["direct", *VIDEOS[phase], *["moved"] * is_moved]:
        assert all(math.isfinite(metrics[name][key]) for key in ("e_warp", "distance", "sharpness"))
        assert (metrics[name]["distance"] > 0) == (name != "direct")
        assert count_frames_and_audio(folder / f"{name}.mp4") == (rendered, 0)
    assert (folder / "full.mp4").exists() == (phase == "full")
    assert phase != "full" or count_frames_and_audio(folder / "full.mp4") == (FRAMES, 1)
    assert (folder / "report.html").stat().st_size
    assert (base.folder / "outputs" / "latest").resolve() == folder


@pytest.mark.parametrize("edit", ["smile", "nada_sketch"])
def test_a_result_loads_without_the_cache(base, edit, request):
    folder = base.run(f"{edit}_stored", f"edit={edit}", "phase=both")
    cache = base.folder / "cache"
    stages = [step for step in read(folder, "manifest.json")["steps"] if step["step"] in ("phase2", "motion")]
    phase2, motion, _ = stages  # the last one warps the direct edit, for the summary
    rendered = np.load(Path(phase2["path"], "frames.npy"))  # before they are encoded
    moved = np.load(Path(motion["path"], "frames.npy"))
    request.addfinalizer(partial(cache.rename(cache.with_name("moved")).rename, cache))
    result = tempcons.load(folder)
    assert np.abs(to_frames(result.frames) - rendered.astype(int)).max() <= 1
    assert np.abs(to_frames(result.moved_frames) - moved.astype(int)).max() <= 2
    assert not np.array_equal(rendered, moved)
    assert result.frames[:1].equal(result.generator(result.codes[:1]).clamp(-1, 1))
    assert result.frame_ids == list(range(FRAMES))
    assert result.metrics["e_warp"] == read(folder, "metrics.json")["moved"]["e_warp"]


def test_each_layer_of_a_stack_loads(base):
    folder = base.run("stack", "edit=stack", "edit.stack=[older,surprised,freckles]", "excerpt_frames=2")
    layers = {name: tempcons.load(folder, layer=name) for name in ("older", "surprised")}
    assert not layers["older"].codes[0].equal(layers["surprised"].codes[0])
    assert sorted(bool(result.metrics) for result in layers.values()) == [False, True]
    assert tempcons.load(folder).metrics
    assert "<video" in tempcons.load(folder, layer=1)._repr_html_()
    with pytest.raises(InputError, match=r"has no layer 2; its layers are 0 \(\w+\), 1 \(\w+\)$"):
        tempcons.load(folder, layer=2)


def test_the_terminal_shows_a_line_for_each_stage_and_the_file_has_all(base, capsys):
    folder = base.folder / "outputs" / "terminal"
    ended = train(base.settings("edit=older", "metrics.controls=true", f"hydra.run.dir={folder}"), capsys)
    stages = re.findall(r"^([\w ]+): (?:done in \d+ s|from the cache)", ended.out, re.MULTILINE)
    assert stages == [
        *("track and crop the face", "invert", "direct edit", "phase 1", "phase 2", "make the layer"),
        *("composite and encode", "metrics and report"),
    ]
    lines = ended.out.splitlines()
    [gain] = (line for line in lines if line.startswith("The phases "))
    assert "motion step" not in gain
    assert not any("[INFO]" in line for line in lines)
    assert "(2 steps in 1 epoch" in ended.out
    assert "[tempcons.base.cache.stages][INFO] - metrics: " in (folder / "train.log").read_text(encoding="utf-8")


def test_the_way_to_the_trainer_is_the_one_that_the_manual_lists(base, capsys, monkeypatch):
    stacks = {}

    def fit(trainer, module, *arguments, **options):
        paths = (Path(frame.filename) for frame in traceback.extract_stack())
        ours = [path.relative_to(PACKAGE).as_posix() for path in paths if path.is_relative_to(PACKAGE)]
        stacks[type(module).__name__] = [name for name, _ in itertools.groupby(ours)]
        original(trainer, module, *arguments, **options)

    original = pl.Trainer.fit
    monkeypatch.setattr(pl.Trainer, "fit", fit)
    assert train(base.settings("edit=nada_sketch", "phase=both", "seed=7"), capsys).code == 0
    manual = (ROOT / "docs" / "develop.md").read_text(encoding="utf-8")
    script, *listed = re.findall(r"^\d\. `(\S+\.py)`", manual, re.MULTILINE)
    assert script == "train.py"
    assert stacks["LatentMLPPhase"] == stacks["GeneratorTunePhase"] == listed
    assert len(stacks) == 3  # with the inversion
    for files in stacks.values():
        assert len(set(files)) == len(files) <= 8


def test_half_precision_is_close_to_single_precision(base):
    single, half = (
        read(base.run(p, "phase=both", "seed=5", "clip.num_frames=2", f"trainer.precision={p}"), "metrics.json")
        for p in ("32-true", "bf16-mixed")
    )
    assert half != single
    assert half["phase2"]["sharpness_abs"] == pytest.approx(single["phase2"]["sharpness_abs"], rel=0.2)


def test_identity_is_measured_if_asked_for(base, monkeypatch):
    registry.entry("facenet-vggface2").path.touch()
    monkeypatch.setattr(
        "tempcons.run.stages.job.load_face_network", lambda device: lambda faces: normalize(faces.mean((2, 3)))
    )
    folder = base.run("identity", "phase=direct", "metrics.identity=true")
    assert read(folder, "metrics.json")["direct"].keys() >= {"tl_id", "tg_id"}
    assert "facenet-vggface2" in [network["name"] for network in read(folder, "manifest.json")["weights"]]
    assert "tl_id" in (folder / "report.html").read_text(encoding="utf-8")


def test_a_draft_is_a_whole_video_and_its_codes_are_reused(base):
    settings = "phase=full", "edit=smile", "seed=3", "excerpt_frames=2"
    draft = base.run("draft", *settings, "draft=true")
    assert count_frames_and_audio(draft / "full.mp4") == (FRAMES, 1)
    full = base.run("after_the_draft", *settings)
    reused = {step["step"]: step["reused"] for step in read(full, "manifest.json")["steps"]}
    assert reused["codes"]
    assert not reused["phase1"]


def test_a_second_run_is_cached_and_gives_the_same_metrics(base, first):
    second = base.run("second", "trainer.workers=1", f"output.root={base.folder}")
    assert all(step["reused"] for step in read(second, "manifest.json")["steps"])
    assert read(first, "metrics.json") == read(second, "metrics.json")


def truncate(path: Path) -> None:
    path.write_bytes(path.read_bytes()[: path.stat().st_size // 2])


def flip_bit(path: Path) -> None:
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 1
    path.write_bytes(content)


def test_damaged_cache_files_are_detected_and_recomputed(base, first):
    steps = [Path(step["path"]) for step in read(first, "manifest.json")["steps"]]
    corruptions = (truncate, flip_bit, Path.unlink)
    for index, folder in enumerate(steps):
        files = sorted(path for path in folder.rglob("*") if path.is_file())
        for path, corrupt in itertools.product(files, corruptions):
            original = path.read_bytes()
            corrupt(path)
            assert find_damage(folder), (path, corrupt)
            path.write_bytes(original)
        assert find_damage(folder) is None
        corruptions[index % 3](files[index % len(files)])
    again = base.run("mended", "phase=full")
    assert not any(step["reused"] for step in read(again, "manifest.json")["steps"])
    assert read(again, "metrics.json") == read(first, "metrics.json")


@pytest.mark.parametrize(
    ("setting", "step"),
    [
        ("logger.project=another", None),
        ("clip.num_frames=5", "clip"),
        ("align.steady_s=0.1", "align"),
        ("inversion.codes.lr=0.1", "codes"),
        ("seed=1", "codes"),
        ("trainer.precision=bf16-mixed", "codes"),
        ("edit=angry", "edit"),
        ("edit.strength=2", "edit"),
        ("anchor=0", "target"),
        ("target_data=0.5", "target"),
        # Validation measures the direct edit first.
        ("family.measuring_flow._target_=tempcons.FarnebackFlow", "metrics"),
        ("family.flow.updates=3", "phase1"),
        ("alpha=0.5", "phase1"),
        ("lambda_r=60", "phase2"),
        ("family.second_flow={_target_: tempcons.DISFlow}", "metrics"),
        ("stitch.feather=0.2", "stitch"),
    ],
)
@pytest.mark.usefixtures("first")
def test_a_setting_invalidates_the_first_stage_that_reads_it(base, setting, step):
    with pytest.raises(NotCachedError, match=f"^{step}$") if step else nullcontext():
        base.run("dry", "phase=full", setting, "dry_run=true")
    assert not list((base.folder / "outputs" / "dry").iterdir())


@pytest.mark.parametrize("edit", ["older", "surprised", "nada_sketch"])
def test_the_ablation_is_the_delivered_video_without_the_phases(base, edit, monkeypatch):
    rows = read(base.run(f"{edit}_ablated", f"edit={edit}"), "metrics.json")["full_frames"]
    monkeypatch.setattr("tempcons.consistency.driver.Phases.run", lambda *arguments: {})
    skipped = read(base.run(f"{edit}_skipped", f"edit={edit}"), "metrics.json")["full_frames"]
    assert list(rows) == ["source", "direct", "result"]
    assert rows["direct"] == skipped["result"] != rows["result"]


def test_only_a_composited_run_renders_the_unedited_frames(base):
    for phase in ("both", "full"):
        steps = read(base.run(f"unedited_{phase}", "edit=nada_sketch", f"phase={phase}"), "manifest.json")["steps"]
        assert any(step["step"] == "unedited" for step in steps) == (phase == "full")


def test_the_evaluation_reuses_the_direct_edit(base):
    with patch.object(reference_frames, "edit", wraps=reference_frames.edit) as edit:
        base.run("edited_once", "edit=older")
    assert edit.call_count == 1


def test_an_effect_is_delivered_and_measured_without_an_inversion(base):
    folder = base.run("effect", "edit=stack", "edit.stack=[freckles and red lipstick]")
    stages = {step["step"] for step in read(folder, "manifest.json")["steps"]}
    assert "align" in stages
    assert not stages & {"codes", "invert", "edit"}
    assert count_frames_and_audio(folder / "full.mp4") == (FRAMES, 1)
    assert (folder / "filter.safetensors").exists()
    assert math.isfinite(read(folder, "metrics.json")["direct"]["e_warp"])


def test_controls_do_not_change_the_result(base):
    plain = read(base.run("plain", "edit=surprised"), "metrics.json")
    assert plain["conditions"]["frames"] < FRAMES  # rendering all frames would change the video
    folder = base.run("controlled", "edit=surprised", "metrics.controls=true")
    computed = {step["step"] for step in read(folder, "manifest.json")["steps"] if not step["reused"]}
    assert computed == {"controls", "metrics"}
    assert read(folder, "metrics.json")["controls"]["target_alone"]["distance"] > 0  # reference frames have a target
    assert read(folder, "metrics.json") | {"controls": plain["controls"]} == plain


def test_other_recipes_and_methods_are_measured_too(base):
    others = ("compare=paper", "baselines=[wplus,dvp]", "baselines.dvp.epochs=1", "baselines.dvp.width=2")
    quick = ("compare.phase1.epochs=1", "compare.phase2.epochs=1")
    settings = ("phase=both", "metrics.controls=true", *others, *quick)
    metrics = read(base.run("others", *settings), "metrics.json")
    assert {"direct", "phase1", "phase2", "recipe_paper", "wplus", "dvp"} <= set(metrics)
    trivial = {"smoothed_codes", "flow_warped_mean", "frozen", "damped"}
    assert set(metrics["controls"]) == trivial | {"warp_alone", "source_alone"}
    assert metrics["controls"]["warp_alone"]["distance"] > 0

    moved = read(base.run("same_step", *settings, "metrics.same_motion_step=true"), "metrics.json")
    videos = ("direct", "phase2", "moved", "recipe_paper", "wplus", "dvp")
    changed = [name for name in videos if moved[name]["lpips"] != metrics[name]["lpips"]]
    assert changed == ["recipe_paper", "wplus", "dvp"]


def test_the_command_line_runs_the_pipeline_and_logs_offline(base, tmp_path, capsys):
    settings = base.settings("phase=both", "logger.wandb=offline", f"output.root={tmp_path}", "lambda_r=7")
    ended = train(settings, capsys)
    assert (ended.code, ended.errors) == (0, []), ended.err
    folder = (tmp_path / "latest").resolve()
    assert f"report: {folder}/report.html" in ended.out
    [log] = folder.glob("wandb/offline-run-*/run-*.wandb")
    names = (b"phase2-loss/r", b"phase2-e_warp", b"lambda_r", b"side_by_side")
    until = time.monotonic() + 60  # W&B's own process may still be writing
    while not all(name in log.read_bytes() for name in names) and time.monotonic() < until:
        time.sleep(0.1)
    for name in names:
        assert name in log.read_bytes()
    assert "loss/r" in (folder / "epochs.csv").read_text(encoding="utf-8")
