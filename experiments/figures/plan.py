"""What is measured: the runs and commands behind each table, by the name of their folder."""

from dataclasses import dataclass
from itertools import product
from pathlib import Path

from experiments.quality import PAIRS, find_clip, read_pairs, settings_of
from tempcons.api import setting

STYLES = "nada_sketch", "nada_pixar", "nada_disney_princess", "nada_elf", "nada_zombie"
IN_DOMAIN = "angry", "beard", "eyeglasses", "depp", "surprised"
ABLATED = {"surprised": "in", "nada_sketch": "out"}  # the edits of Table 3, with their domains
RECIPES = "paper", "tempcons"
HELD_OUT = "fringe", "glasses_beard", "hat_beard", "street_selfie"
SPEECH_START = {"princess_source": 28, "elf_source": 32}  # frame ids
STYLE_FRAMES, PAIR_FRAMES = 24, 60
FILTERS = "beard", "glasses", "smile", "lipstick", "hair", "older"
PAINTED = "hat", "clothes", "restyled"
TIMED_RUNS = {"default": [], "style": ["edit=nada_sketch", "phase=both"]}
# Our run of each published clip, and the methods whose results are published with it.
PUBLISHED = {
    "older": ("people/older_source-older", "paper", "stit"),
    "eyeglasses": ("people/eyeglasses_source-eyeglasses", "paper", "stit"),
    "elf": ("styles/elf_source-nada_elf", "paper", "dvp"),
}
# The style of each whole clip, and its further settings.
WHOLE = {
    "ravdess_sad": ["edit=nada_sketch"],
    "lively": ["edit=nada_elf", "clip.num_frames=120"],
    "slow_blink": ["edit=nada_pixar"],
    "speaker": ["edit=nada_zombie"],
}
FOREIGN_EDITS = "colorised", "white_balance"

Jobs = dict[str, list[str]]


@dataclass(frozen=True)
class Scale:
    """How much is measured."""

    frames: int  # of the paper's tables
    seeds: tuple[int, ...]  # likewise
    style_clips: tuple[str, ...]
    timed_runs: int


SCALES = {
    "small": Scale(8, (0,), ("elf_source",), 1),
    "full": Scale(24, (0, 1, 2), ("elf_source", "dim_studio", "speaker"), 3),
}


def paper_run(edit: str, recipe: str, phase: str, seed: int) -> str:
    """Return the name of a run of the paper's tables."""
    return f"paper/{edit}-{recipe}-{phase}-{seed}"


def excerpt(clips: Path, name: str, frames: int) -> list[str]:
    """Return the settings that select frames of a clip, from where the person speaks."""
    return settings_of([name, f"clip.start={SPEECH_START.get(name, 0)}"], clips, frames)


def whole_runs(clips: Path) -> list[Jobs]:
    """Return the settings of the runs on whole clips, the longest first."""
    return [{f"whole/{name}": [setting("clip.path", find_clip(clips, name)), *WHOLE[name]]} for name in reversed(WHOLE)]


def runs(clips: Path, scale: Scale) -> list[Jobs]:
    """Return the settings of all runs, in groups that share an inversion."""
    listed, data = read_pairs(PAIRS), excerpt(clips, "princess_source", scale.frames)
    groups = whole_runs(clips)
    groups += [{f"people/{name}": settings_of(listed[name], clips, PAIR_FRAMES)} for name in listed]
    for clip in scale.style_clips:
        frames = excerpt(clips, clip, STYLE_FRAMES)
        groups.append({f"styles/{clip}-{style}": [*frames, f"edit={style}"] for style in STYLES})
    cases = [*product((*IN_DOMAIN, *STYLES), ["both"]), *product(ABLATED, ["generator"])]
    for seed in scale.seeds:
        groups.append({})
        for (edit, phase), recipe in product(cases, RECIPES):
            settings = [f"edit={edit}", f"recipe={recipe}", f"phase={phase}", f"seed={seed}"]
            groups[-1][paper_run(edit, recipe, phase, seed)] = [*data, *settings]
    return groups


def commands(clips: Path, scale: Scale, out: Path, shared: list[str]) -> Jobs:
    """Return Python's arguments for the commands that follow the runs, given the settings that all runs share."""
    sweep = ["experiment=sweep_lambda_r_alpha", "edit=surprised"]
    sweep += excerpt(clips, "princess_source", scale.frames)
    keyframes, restyled = (find_clip(clips, f"{name}_keyframe").parent for name in ("hat", "rainbow"))
    jobs = {
        "sweep": ["-m", "tempcons", "-m", *sweep, *shared, setting("output.root", out / "sweep")],
        "keyframes": ["-m", "experiments.keyframes", str(keyframes), str(out / "keyframes"), "all", "hat:44:64"],
        "restyled": ["-m", "experiments.keyframes", str(restyled), str(out / "restyled")],
    }
    for name, (run, *methods) in PUBLISHED.items():
        source, *theirs = (str(find_clip(clips, f"{name}_{method}")) for method in ("source", *methods))
        folders = setting("output.root", out / "published" / name), setting("output.cache", out / "cache")
        videos = source, str(out / run / "full.mp4"), *theirs
        jobs[f"published/{name}"] = ["-m", "tempcons", "compare", *videos, *folders, "--names", "tempcons", *methods]
    for name in FOREIGN_EDITS:
        pair = (str(find_clip(clips, f"{name}_{kind}")) for kind in ("source", "edit"))
        table = str(out / "steady" / name / "table.csv")
        jobs[f"steady/{name}"] = ["-m", "experiments.compare_deflicker", *pair, "--frames", "30", "--csv", table]
    return jobs


def timings(clips: Path, scale: Scale, out: Path, against: str | None) -> Jobs:
    """Return Python's arguments for the commands that need an idle machine."""
    other = ["--against", against] if against else []
    options = {name: ["--apply", name, f"clip.path={find_clip(clips, 'older_source')}"] for name in FILTERS}
    painted, drawn = find_clip(clips, "glasses_720p"), out / "drawn"
    options |= {f"paint {name}": ["--apply", str(drawn / f"{name}.png"), f"clip.path={painted}"] for name in PAINTED}
    options |= {name: ["--runs", str(scale.timed_runs), *other, *settings] for name, settings in TIMED_RUNS.items()}
    return {"drawn": ["-m", "experiments.drawn_keyframes", str(painted), str(drawn)]} | {
        f"speed/{name}": ["-m", "experiments.bench", "--csv", str(out / "speed" / name / "table.csv"), *arguments]
        for name, arguments in options.items()
    }
