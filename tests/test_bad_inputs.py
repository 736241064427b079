"""Bad input gives one line with the stage, the finding and a remedy, exit code 1, and no traceback."""

import os
import re
import shlex
from collections.abc import Callable, Iterator
from pathlib import Path

import numpy as np
import pytest
import torch
from command_line import train
from PIL import Image
from tiny_assets import random_weights
from tiny_family import face_clip
from videos import encode, encode_sound, moving_square

pytestmark = pytest.mark.slow

FRAMES = moving_square(20)
# Small networks, and no slow stage.
BASE_SETTINGS = (
    "clip.path=talk.mp4 align.landmarks_path=points.npy phase=direct inversion=encoder trainer=cpu "
    "logger.wandb=disabled output.root=outputs output.cache=cache"
)

CLIPS = {
    "clip.path=missing.mp4": "clip: no such file or folder",
    "clip.path=link.mp4": "clip: no such file or folder",
    f"clip.path={'x' * 5000}": "clip: no such file or folder",
    "clip.path=https://example.org/talk.mp4": "clip: no such file or folder",
    "clip.path=pipe.mp4": "clip: .* is a pipe",
    "clip.path=empty.mp4": "clip: .* is empty",
    "clip.path=text.mp4": "clip: .* is not a video",
    "clip.path=points.npy": "clip: .* is not a video",
    "clip.path=sound.m4a": "clip: .* no video track",
    "clip.path=text.png": "clip: .* is damaged or not an image",
    "clip.path=photo.mp4 clip.start=1": "clip: .* has 1 frame,.*leave 0",
    "clip.path=pixel.mkv clip.num_frames=6": "align: .* don't describe a face inside the image",
    "clip.path=cut.mkv": r"clip: .* cut short: \d+ of about 20 frames.*clip.num_frames",
    "clip.path=cut_with_sound.mkv": "clip: .* cut short",
    "clip.path=cut.ts": "clip: .* cut short",
    "clip.path=cut_at_the_end.mp4": "clip: .* cut short: .* of about 20",
    "clip.path=cut.mp4": "clip: .* cut short",
    "clip.path=empty": "clip: no images",
    "clip.path=sizes": r"clip: .*f0\.png is 64x48, f3\.png is 64x40",
    "clip.path=cut_image": r"clip: .*f3\.png is damaged",
    "clip.path=text_image": r"clip: .*f3\.png is damaged",
    "clip.path=folder_image": r"clip: .*f3\.png is a folder",
    "clip.path=pipe_image": r"clip: .*f3\.png is a folder, a pipe",
    "clip.path=link_image": r"clip: .*f3\.png is .* a broken link",
    "clip.path=sizes clip.fps=0": "clip.fps = 0.0; it must be positive",
    "clip.fps=30": "clip: clip.fps is for folders of images",
    "clip.start=99": "clip: .* has 6 frames,.*leave 0",
    "clip.start=-1": "clip.start = -1; use 0 or more",
    "clip.stride=0": "clip.stride = 0; use 1 or more",
    "clip.num_frames=1": "clip.num_frames = 1; use 2 or more",
    "clip.num_frames=all": "clip.num_frames = 'all'; give a value of type int",
    "clip.reader=decrd": "clip.reader = 'decrd'; known: auto, decord",
    "clip.path=narrow.mp4 clip.reader=decord": "clip: decord can't be used.*clip.reader=pyav",
}
LANDMARKS = {
    "align.landmarks_path=missing.npy": "align: no such file",
    "align.landmarks_path=empty": "align: no such file",
    "align.landmarks_path=text.mp4": "align: .* is not a .npy file",
    "align.landmarks_path=words.npy": "align: .* is not a .npy file of numbers",
    "align.landmarks_path=several.npz": "align: .* is not a .npy file",
    "align.landmarks_path=shape.npy": r"align: .* holds \(6, 3, 2\); \(T, 68, 2\)",
    "align.landmarks_path=few.npy": "align: .* has 4 rows, the clip 6 frames",
    "align.landmarks_path=nan.npy": "align: .* no face in any frame",
    "align.landmarks_path=gap.npy": "align: no face in frames 2 .*on_missing",
    "align.landmarks_path=shares.npy": "align: .* frames 0-5 don't describe a face.*pixels",
    "align.landmarks_path=far.npy": "align: .* frames 0-5 don't describe a face.*pixels",
    "align.landmarks_path=null": "align: no face in any frame",
    "align.on_missing=skip": "align.on_missing = 'skip'; known: error",
    "align.smoothing_s=-1": "align.smoothing_s = -1.0; use 0 or more",
    "align.face_box=[a,b,c,d]": r"align.face_box\[0\] = 'a'",
}
COMMAND_LINE = {
    "talk.mp4": "can't read talk.mp4; settings are NAME=VALUE",
    "edit = smile": "NAME=VALUE without spaces",
    "clip.path=": "clip.path= has no value",
    "output.root=": "output.root= has no value",
    "edit=null": "edit=null has no value",
    "clip.path='a (1).mp4'": r"clip: no such file or folder: a \(1\)\.mp4",
    "clip.path=a=b.mp4": r"clip: no such file or folder: a=b\.mp4",
    "clip.path=[a].mp4": r"clip: no such file or folder: \[a\]\.mp4",
    "output.root=[a]b": "can't read .*interprets commas, brackets and quotes",
    "align.turn=45": "align.turn = 45; known: auto, 0, 90",
    "clip.path=a,b.mp4": "Ambiguous value .*quote the value",
    "lambda_r=50,100": "Ambiguous value .*--multirun",
    "clip.path='${nope}'": "clip.path: Interpolation key 'nope' not found",
    "clip.path='???'": r"clip\.path.*command line",
    "-m --dry-run": "leave -m out",
    "-m edit=smile,berd": "no edit named 'berd'; did you mean beard",
    "edit=smil": "no edit named 'smil'; did you mean smile",
    "Edit=smile": "no setting Edit; did you mean edit",
    "family=mobil": "did you mean mobile",
    "recipe=papr": "did you mean paper",
    "experiment=tabel1": "did you mean table1",
    "lamda_r=5": "no setting lamda_r; did you mean lambda_r",
    "+lamda_r=5": "no setting lamda_r; did you mean lambda_r",
    "clip.nm_frames=3": r"no setting clip\.nm_frames; did you mean num_frames",
    "+clip.nm_frames=3": r"no setting clip\.nm_frames; did you mean num_frames",
    "phase1.epoch=3": r"no setting phase1\.epoch; did you mean epochs",
    "compare.lambda_m=1": "no setting compare; first choose compare: paper",
    "compare=paper +compare.lamda_r=3": r"no setting compare\.lamda_r.*lambda_r",
    "~seed": "seed is not set",
}
SETTINGS = {
    "phase=bth": "phase = 'bth'; did you mean both",
    "seed=12345678901234567890123": "seed = 12345678901234567890123; use 4294967295 at most",
    "seed=-1": "seed = -1; use 0 or more",
    "seed=null": "seed = None",
    "anchor=77": "anchor = 77 is not a frame of the clip; its frames are 0 to 5",
    "anchor_window=0": "anchor_window = 0; use 2 or more",
    "alpha=true": "alpha = True.*float",
    "detach_masks=1": "detach_masks = 1.*bool",
    "logger.tags=x": "logger.tags = 'x'.*list",
    "logger.wandb=yes": "logger.wandb = 'yes'; known: offline",
    "phase1=3": "phase1 = 3; give a mapping of settings",
    "lambda_r=nan": "lambda_r = nan; use a finite number",
    "lambda_r=-1": "lambda_r = -1.0; use 0 or more",
    "phase1.lr=0": r"phase1\.lr = 0.0; it must be positive",
    "phase=latent phase1.lr=1e30 clip.num_frames=2": "phase1 .*: training diverged in epoch 1.*lower learning rate",
    "phase2.schedule=cosin": r"phase2\.schedule = 'cosin'; known: constant, cosine",
    "pairs=anchors": "pairs = 'anchors'; known: anchor, neighbour",
    "regularise_every=0": "regularise_every = 0; use 1 or more",
    "trainer.devices=0": r"trainer\.devices = 0; use 1 or more",
    "trainer.precision=banana": "trainer.precision = 'banana'; known: 32-true",
    "trainer.accelerator=tpu": "trainer.accelerator = 'tpu'; known: auto, cpu",
    "family.lpips=vgg": "no setting family.lpips",
    "family.generator=mobilestylegan": "no weights called 'mobilestylegan'; did you mean mobilestylegan-ffhq",
    "family.flow.update=5": r"no setting family\.flow\.update.*updates",
    "family.measuring_flow._target_=tempcons.pretrained_raft": "family.measuring_flow.weights is not set",
    "family=ffhq inversion=pti inversion.pivot=e4": "inversion.pivot = 'e4'.*e4e",
    "family.size=128": "family.size = 128; family=mobile renders 256, 512, 1024 px",
    "inversion=joint inversion.codes.steps=0": r"codes\.steps = 0; use 1 or more",
    "stitch.feather=9": "stitch.feather = 9; use 0.5 at most",
    "stitch=tuned stitch.detail=true": "both set; .*stitch.detail=false",
    "render.crf=99": "render.crf = 99; use a number from 0 to 51",
    "metrics.slice_row=2": "metrics.slice_row = 2; use 1 at most",
    "output.root=text.mp4": "output: Not a directory.*another folder",
    "output.cache=text.mp4/cache": "output: can't write to text.mp4/cache",
    "+baselines.dvq={epochs:3}": r"no baseline 'dvq'.*did you mean dvp.*\+baselines.NAME=PATH",
    "baselines=[dvp] +baselines.dvp.epoch=3": r"no setting baselines\.dvp\.epoch.*epochs",
    "baselines=[dvp] baselines.dvp.epochs=0": r"baselines\.dvp\.epochs = 0",
    "baselines=[wplus] baselines.wplus.lr=0": r"baselines\.wplus\.lr = 0.*positive",
    "baselines=[folder]": r"baselines\.folder",
    "+baselines.theirs=missing": "no such file or folder: missing",
    "+baselines.phase1=talk.mp4": "can't be called 'phase1'",
}
EDITS = {
    "edit.strength=1e30": "edit.strength = 1e.30; use 100 at most",
    "edit=pose": "pose does not exist for family=mobile; choose family=ffhq",
    "family=ffhq inversion=pti edit=nada_elf": "brings its own generator.*restyle_psp",
    "edit=sefa edit.mobile._target_=tempcons.editing.editors.SeVa": "SeVa.*did you mean SeFa",
    "edit=sefa edit.component=-1": r"edit\.mobile\.component = -1; use 0 or more",
    "edit=sefa edit.component=999": r"edit\.component = 999; use a number from 0 to",
    "edit=direction": r"edit\.file.*command line",
    "edit=direction edit.file=missing.npy": r"no file missing\.npy",
    "edit=direction edit.file=shape.npy": "a direction of shape",
    "edit=direction edit.file=nan.npy": "not finite",
    "edit=direction edit.file=words.npy": "words.npy: damaged",
    "edit=direction edit.file=talk.mp4": r"weights: talk\.mp4: damaged",
    "edit=direction edit.file=network.pt": r"weights: network\.pt: 2 arrays \(weight, bias\)",
    "edit=direction edit.file=attack.pt": r"weights: attack\.pt: the file names os\.system",
    "edit=nada_text edit.target=photo": "two different texts",
    "edit=nada_text edit.training.steps=0": "steps = 0",
    "edit=nada_text edit.training.lambda_direction=0": "no loss",
    "edit=stack": r"edit\.stack",
    "edit.stack=[]": "no edits",
    "edit=[smile,berd]": "'berd'; did you mean beard",
    "edit.stack=[smile:much]": "NAME:STRENGTH",
    "edit.stack=[direction]": "direction lacks a setting",
    "edit.stack=[nada_sketch,nada_pixar]": "brings its own generator",
}
CASES = CLIPS | LANDMARKS | COMMAND_LINE | SETTINGS | EDITS


def truncate(path: Path, fraction: float) -> None:
    """Truncate a file to a fraction of its size."""
    data = path.read_bytes()
    path.write_bytes(data[: int(fraction * len(data))])


def write_images(folder: Path, corrupt: Callable[[Path], object]) -> None:
    """Write five valid images, then let ``corrupt`` replace the fourth."""
    folder.mkdir()
    for t, frame in enumerate(FRAMES[:5]):
        Image.fromarray(frame).save(folder / f"f{t}.png")
    (folder / "f3.png").unlink()
    corrupt(folder / "f3.png")


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """A folder with a valid clip, its landmarks, and all files that the cases refer to."""
    root: Path = tmp_path_factory.mktemp("bad")
    _, points_path = face_clip(root)
    (root / "empty").mkdir()
    (root / "empty.mp4").touch()
    for name in ("text.mp4", "text.png"):
        (root / name).write_text("this is a text", encoding="utf-8")
    (root / "link.mp4").symlink_to("nowhere")
    os.mkfifo(root / "pipe.mp4")
    encode_sound(root / "sound.m4a", 1.0)
    encode(root / "narrow.mp4", FRAMES[:, :, :16])
    encode(root / "pixel.mkv", FRAMES[:, 10:11, 10:11], pixel_format="yuv444p")
    for name, fraction in {"cut.mkv": 0.7, "cut.ts": 0.7, "cut.mp4": 0.7}.items():
        truncate(encode(root / name, FRAMES), fraction)
    truncate(encode(root / "cut_with_sound.mkv", FRAMES, sound_s=0.8), 0.5)
    truncate(encode(root / "cut_at_the_end.mp4", FRAMES, faststart=True), 0.9)
    Image.fromarray(FRAMES[0]).save(root / "photo.mp4", format="PNG")

    write_images(root / "sizes", Image.fromarray(FRAMES[0][:40]).save)
    write_images(root / "cut_image", lambda path: (Image.fromarray(FRAMES[3]).save(path), truncate(path, 0.5)))
    write_images(root / "text_image", lambda path: path.write_text("no image", encoding="utf-8"))
    write_images(root / "folder_image", Path.mkdir)
    write_images(root / "pipe_image", os.mkfifo)
    write_images(root / "link_image", lambda path: path.symlink_to("nowhere"))

    points = np.load(points_path)
    gap = np.where(np.arange(len(points))[:, None, None] == 2, np.nan, points)
    arrays = {"shape": points[:, :3], "few": points[:4], "nan": points * np.nan, "gap": gap}
    arrays |= {"shares": points / 64, "far": points + 1e6, "words": np.full(points.shape, "a")}
    for name, array in arrays.items():
        np.save(root / f"{name}.npy", array)
    np.savez(root / "several.npz", points)
    torch.save({"weight": torch.zeros(3), "bias": torch.zeros(3)}, root / "network.pt")
    (root / "attack.pt").write_bytes(b"cos\nsystem\n(S'touch it_ran'\ntR.")
    with random_weights(root / "weights"):
        yield root


@pytest.mark.parametrize("command", CASES, ids=lambda command: command[:60])
def test_bad_input_gives_a_one_line_error(folder, capsys, command):
    ended = train([*BASE_SETTINGS.split(), *shlex.split(command)], capsys, folder)
    assert ended.code == 1, ended
    assert re.fullmatch(r"error: [\w() ]+: .+; .+\n", ended.err), ended
    assert re.search(CASES[command], ended.err), ended.err
    assert not (folder / "outputs" / "latest").exists()
    assert not (folder / "it_ran").exists()
