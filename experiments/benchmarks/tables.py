"""The manual's benchmarks: published videos, real people, edited keyframes, deflickering, a decoder and speed."""

import json
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

import pandas as pd

from experiments.benchmarks import bench
from experiments.benchmarks.delivered import FLICKER, delivered_cells, delivered_scores
from experiments.benchmarks.quality import PAIRS, VIDEO, read_pairs
from experiments.table import ORIGIN, Command, Job, Options, Row, Table, markdown
from tempcons.api import setting
from tempcons.video.read import probe

# Our edit of each published clip, and the methods whose results are published with it.
PUBLISHED = {
    "elf": ("nada_elf", "paper", "dvp"),
    "older": ("older", "paper", "stit"),
    "eyeglasses": ("eyeglasses", "paper", "stit"),
}
PUBLISHED_COLUMNS = *FLICKER, "change", "weakest", "lip_sync", "sharpness"
HELD_OUT = "fringe", "glasses_beard", "hat_beard", "street_selfie"
# Other tools' edits, with their source and the methods whose results are published with it.
PER_FRAME_EDITS = {
    "lecture_pti": ("lecture_source", "STIT"),
    "lecture_encoder": ("lecture_source",),
    "glasses_pti": ("glasses_source", "STIT"),
    "glasses_lt": ("glasses_source",),
    "portrait_sde": ("portrait_source", "MeDM"),
    "colorised_edit": ("colorised_source",),
    "white_balance_edit": ("white_balance_source",),
}
# Each scene with the method of its published result, and the scenes that have no original.
SCENES = {
    "dance": "TokenFlow",
    "basket": "TokenFlow",
    "depthhorse": "DepthCrafter",
    "goat": "Deep Video Prior",
    "swan": "Deep Video Prior",
    "cows": "Lai et al.",
    "facepixel": "BFVR-STC",
    "oldfilm": "All-In-One-Deflicker",
    "timelapse": None,
}
WITHOUT_ORIGINAL = "cows", "facepixel", "oldfilm", "timelapse"
DECODED_EDITS = "colorised_edit", "glasses_pti", "portrait_sde"
FILTERS = "beard", "glasses", "smile", "lipstick", "hair", "older"
PAINTED = "hat", "clothes", "restyled"
TIMED_RUNS = {"default": [], "style": ["edit=nada_sketch", "phase=both"]}
STAGES = {"inversion": ["rough_codes", "codes", "invert"], "phases": ["target", "phase1", "phase2", "motion"]}
TOTALS = bench.UNTIL_VIDEO, bench.WHOLE, bench.PROCESSOR, bench.MEMORY, bench.DISK
STEADY = "tempcons steady"
KEYFRAME_COLUMNS = "reached", "spill", "lip sync", "their lip sync"
RESTYLED_COLUMNS = "closeness", "flicker", "their flicker"
CSV = "scores.csv"


def script(name: str, *arguments: object) -> Command:
    """Return the command of a benchmark."""
    return ["-m", f"{__package__}.{name}", *map(str, arguments)]


def count_frames(path: Path) -> int:
    """Return the length of a clip."""
    return len(probe(path).timestamps_s)


def as_measured(title: str, rows: pd.DataFrame, decimals: int) -> str:
    """Format raw rows as they are; ``title`` is the column that names them."""
    cells = rows.drop(columns=ORIGIN).set_index(title).astype(object)
    shown = cells.map(lambda value: f"{value:.{decimals}f}" if isinstance(value, float) else value, na_action="ignore")
    return markdown(title, shown.to_dict("index"))


def published_jobs(options: Options) -> Iterator[Job]:
    """Our default run of each published clip, scored together with the published results."""

    def commands(name: str, folder: Path) -> list[Command]:
        edit, *methods = PUBLISHED[name]
        source = str(options.clip(f"{name}_source"))
        theirs = [str(options.clip(f"{name}_{method}")) for method in methods]
        compared = source, str(folder / "run" / "latest" / VIDEO), *theirs, *options.folders(folder / "compared")
        run = options.run(f"{name}_source", folder / "run", f"edit={edit}")
        return [run, ["-m", "tempcons", "compare", *compared, "--names", "tempcons", *methods]]

    def read(name: str, folder: Path) -> Iterator[Row]:
        videos = json.loads(max(folder.glob("compared/*/*/metrics.json")).read_text(encoding="utf-8"))["videos"]
        source = videos.pop("source")
        frames = count_frames(options.clip(f"{name}_paper"))
        for method, video in videos.items():
            scores = {column: video[column] for column in PUBLISHED_COLUMNS}
            change = video["e_warp"] / source["e_warp"] - 1
            yield {"clip": f"{name}_source", "frames": frames, "video": method, **scores, "e_warp_change": change}

    return (Job(name, partial(commands, name), partial(read, name)) for name in PUBLISHED)


def published_table(rows: pd.DataFrame) -> str:
    """Format a row for each video."""
    cells = rows[list(PUBLISHED_COLUMNS)].assign(E_warp=rows.e_warp_change.map("{:+.0%}".format))
    return markdown("clip, video", cells.set_index(rows.job + ", " + rows.video).to_dict("index"))


def people_jobs(options: Options) -> Iterator[Job]:
    """The pairs of ``quality.yaml``."""

    def commands(pair: Sequence[str], folder: Path) -> list[Command]:
        return [options.run(pair[0], folder, *pair[1:])]

    def read(clip: str, folder: Path) -> Iterator[Row]:
        for video, scores in delivered_scores(folder / "latest").items():
            yield {"clip": clip, "frames": count_frames(options.clip(clip)), "video": video, **scores}

    return (Job(name, partial(commands, pair), partial(read, pair[0])) for name, pair in read_pairs(PAIRS).items())


def people_table(rows: pd.DataFrame) -> str:
    """Format the medians of the clips that were used in development and of those held out, and the worst pairs."""
    results = rows[rows.video == "result"].set_index("job")
    is_held_out = rows["clip"].isin(HELD_OUT)
    groups = {
        f"median of {group.job.nunique()}, {name}": group
        for name, group in (("used in development", rows[~is_held_out]), ("held out", rows[is_held_out]))
    }
    worst = {"most flicker": results.flicker_1.idxmax(), "least lip sync": results.lip_sync.idxmin()}
    groups |= {f"{name}: `{job}`": rows[rows.job == job] for name, job in worst.items()}
    cells = {
        name: delivered_cells(group[group.video == "direct"], group[group.video == "result"])
        for name, group in groups.items()
    }
    return markdown("pairs of clip and edit", cells)


def keyframe_jobs(example: str, cases: Sequence[str], options: Options) -> Iterator[Job]:
    """The edited keyframes in the folder that has ``example``."""
    yield Job(
        "all",
        lambda folder: [script("keyframes", options.clip(f"{example}_keyframe").parent, folder, *cases)],
        lambda folder: [dict(row) for _, row in pd.read_csv(folder / CSV).iterrows()],
    )


def keyframe_table(columns: Sequence[str], rows: pd.DataFrame) -> str:
    """Format the median and the range of some columns, over the cases that have a single keyframe."""
    scores = rows.loc[~rows["clip"].str.contains(":"), list(columns)]
    summary = {"median": scores.median(), "lowest": scores.min(), "highest": scores.max()}
    return markdown(f"{len(scores)} clips", {name: dict(values) for name, values in summary.items()})


def by_video(rows: pd.DataFrame) -> dict[str, pd.DataFrame]:
    """Split raw rows by the method in their column "clip, video". Each method's scores are indexed by job."""
    videos = rows["clip, video"].str.partition(", ")[2]
    return {str(video): group.set_index("job").select_dtypes("number") for video, group in rows.groupby(videos)}


def steady_jobs(options: Options) -> Iterator[Job]:
    """Other tools' edits, made steady by ``tempcons steady`` and by FFmpeg, and the published results."""

    def commands(name: str, folder: Path) -> list[Command]:
        source, *methods = PER_FRAME_EDITS[name]
        theirs = (f"{method}={options.clip(source.replace('source', method.lower()))}" for method in methods)
        pair = options.clip(source), options.clip(name)
        return [script("compare_deflicker", *pair, "--csv", folder / CSV, "--published", *theirs)]

    def read(name: str, folder: Path) -> Iterator[Row]:
        rows = pd.read_csv(folder / CSV, index_col=0).iterrows()
        return ({"clip, video": f"{name.removesuffix('_edit')}, {video}", **dict(row)} for video, row in rows)

    return (Job(name, partial(commands, name), partial(read, name), is_timed=True) for name in PER_FRAME_EDITS)


def steady_table(rows: pd.DataFrame) -> str:
    """Format the median of each method that we ran, and our worst figures, with errors as fractions of the edit's."""
    videos = by_video(rows)
    edit = videos["edit"]
    cells = {}
    for name in "ffmpeg deflicker", "ffmpeg tmedian", STEADY:
        videos[name][["near", "far"]] /= edit[["near", "far"]]
        cells[f"{name}, median"] = dict(videos[name].median())
    cells[f"{STEADY}, worst"] = dict(videos[STEADY].max()) | dict(videos[STEADY][["detail", "kept"]].min())
    return markdown(f"{len(edit)} edits", cells)


def scene_jobs(options: Options) -> Iterator[Job]:
    """Whole scenes, made steady by ``tempcons steady`` and by a published method."""

    def commands(name: str, folder: Path) -> list[Command]:
        original = [] if name in WITHOUT_ORIGINAL else ["--original", options.clip(f"{name}_source")]
        published = ["--published", options.clip(f"{name}_peer")] if SCENES[name] else []
        return [script("scenes", options.clip(f"{name}_edit"), *original, *published, "--csv", folder / CSV)]

    def read(name: str, folder: Path) -> Iterator[Row]:
        rows = pd.read_csv(folder / CSV, index_col=0).rename({"ours": STEADY, "published": SCENES[name]})
        return ({"clip, video": f"{name}, {video}", **dict(row)} for video, row in rows.iterrows())

    return (Job(name, partial(commands, name), partial(read, name)) for name in SCENES)


def scene_table(rows: pd.DataFrame) -> str:
    """Format a row for each scene that has a published result, with our score before that result's."""
    videos = by_video(rows)
    cells = {
        f"{scene}, {method}": {
            name: f"{ours:.2f}/{videos[method].loc[scene, name]:.2f}"
            for name, ours in videos[STEADY].loc[scene].dropna().items()
        }
        for scene, method in SCENES.items()
        if method in videos and scene in videos[method].index
    }
    return markdown("clip, published method", cells)


def decoder_jobs(options: Options) -> Iterator[Job]:
    """The phases on Stable Diffusion's decoder."""

    def commands(name: str, folder: Path) -> list[Command]:
        return [script("decoder", options.clip(PER_FRAME_EDITS[name][0]), options.clip(name), "--csv", folder / CSV)]

    def read(folder: Path) -> Iterator[Row]:
        return ({"video": video, **dict(row)} for video, row in pd.read_csv(folder / CSV, index_col=0).iterrows())

    return (Job(name.removesuffix("_edit"), partial(commands, name), read) for name in DECODED_EDITS)


def decoder_table(rows: pd.DataFrame) -> str:
    """Format each video's median change from the direct edit."""
    medians = rows[rows.video != "direct"].groupby("video", sort=False).median(numeric_only=True)
    cells = {
        video: {
            "E_warp, DIS": f"{100 * (row.e_warp - 1):+.0f} %",
            "E_warp, Farneback": f"{100 * (row.e_warp_2 - 1):+.0f} %",
            "sharpness": row.sharpness,
            "motion": row.motion,
            "processor seconds": None if pd.isna(row.seconds) else f"{row.seconds:.0f}",
        }
        for video, row in medians.iterrows()
    }
    return markdown(f"median of {rows.job.nunique()} edits", cells)


def timed_run_jobs(options: Options) -> Iterator[Job]:
    """Runs on the demo clip."""

    def commands(settings: Sequence[str], folder: Path) -> list[Command]:
        other = ["--against", options.against] if options.against else []
        return [script("bench", "--csv", folder / CSV, "--runs", options.repeats, *other, *settings)]

    def read(settings: Sequence[str], folder: Path) -> Iterator[Row]:
        seconds = pd.read_csv(folder / CSV, index_col=0)["seconds"]
        row = {part: seconds[stages].sum() for part, stages in STAGES.items()}
        yield {
            "seconds": f"`{' '.join(['train.py', *settings])}`",
            **row,
            **{name: seconds.get(name) for name in TOTALS},
        }

    for name, settings in TIMED_RUNS.items():
        yield Job(name, partial(commands, settings), partial(read, settings), is_timed=True)


def timed_filter_jobs(options: Options) -> Iterator[Job]:
    """Filters and edited keyframes, each next to a transcode."""

    def commands(name: str, folder: Path) -> list[Command]:
        timed = partial(script, "bench", "--csv", folder / CSV, "--apply")
        if name in FILTERS:
            return [timed(name, setting("clip.path", options.clip("older_source")))]
        clip = options.clip("glasses_720p")
        picture = folder / f"{name.removeprefix('paint ')}.png"
        return [script("drawn_keyframes", clip, folder), timed(picture, setting("clip.path", clip))]

    def read(name: str, folder: Path) -> Iterator[Row]:
        table = pd.read_csv(folder / CSV, index_col=0)
        times = {"seconds": table["apply"][bench.WHOLE], "transcodes": table["ratio"][bench.WHOLE]}
        yield {"edit": name, **times, bench.MEMORY: round(table["apply"][bench.MEMORY])}

    for name in (*FILTERS, *(f"paint {name}" for name in PAINTED)):
        yield Job(name, partial(commands, name), partial(read, name), is_timed=True)


KEYFRAMES = f"python -m {__package__}.keyframes FOLDER OUT"
TABLES = (
    Table("published", published_jobs, published_table, "tempcons compare SOURCE VIDEO...", in_manual=False),
    Table("people", people_jobs, people_table, "python train.py clip.path=CLIP edit=EDIT", in_manual=False),
    Table(
        "keyframes",
        partial(keyframe_jobs, "hat", ["all", "hat:44:64"]),
        partial(keyframe_table, KEYFRAME_COLUMNS),
        KEYFRAMES,
    ),
    Table("restyled", partial(keyframe_jobs, "rainbow", []), partial(keyframe_table, RESTYLED_COLUMNS), KEYFRAMES),
    Table("steady", steady_jobs, steady_table, f"python -m {__package__}.compare_deflicker"),
    Table("scenes", scene_jobs, scene_table, f"python -m {__package__}.scenes"),
    Table("decoder", decoder_jobs, decoder_table, f"python -m {__package__}.decoder SOURCE EDIT"),
    Table(
        "runs",
        timed_run_jobs,
        partial(as_measured, "seconds", decimals=0),
        f"python -m {bench.__name__}",
        in_manual=False,
    ),
    Table(
        "filters", timed_filter_jobs, partial(as_measured, "edit", decimals=1), f"python -m {bench.__name__} --apply"
    ),
)
