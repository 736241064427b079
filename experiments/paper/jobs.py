"""The runs behind the tables of the method. Each job is a sweep on one clip."""

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import product
from pathlib import Path

from experiments.benchmarks.delivered import delivered_scores
from experiments.folders import ROOT
from experiments.table import Command, Job, Options, Row
from tempcons.base.settings.argument import setting_name
from tempcons.run.sweep.results import read_metrics
from tempcons.video.clip import DEMO

# The paper's recipe and Deep Video Prior are slow, so the paper's tables use an excerpt of each clip.
EXCERPT_FRAMES = 48
# The first frame of each excerpt. It has speech, and a blink if the clip has one. All but the last are of RAVDESS.
STARTS = {"elf_source": 22, "princess_source": 22, "ravdess_sad": 22, "ravdess_surprised": 28, "speaker": 50}
# The clip of each edit.
OUT_OF_DOMAIN = {
    "nada_sketch": "speaker",
    "nada_pixar": "ravdess_surprised",
    "nada_disney_princess": "elf_source",
    "nada_elf": "princess_source",
    "nada_zombie": "ravdess_sad",
}
IN_DOMAIN = {
    "eyeglasses": "elf_source",
    "surprised": "princess_source",
    "angry": "speaker",
    "beard": "ravdess_sad",
    "depp": "ravdess_surprised",
}
EDITS = {"table1": OUT_OF_DOMAIN, "table2": IN_DOMAIN, "table3": OUT_OF_DOMAIN | IN_DOMAIN}
# The paper as it is written, with the published RAFT. Only the inversion's and the edit's networks are stand-ins.
AS_WRITTEN = "recipe=paper_literal", "flow=raft_small", "inversion=paper", "phase=both"
AS_WRITTEN_SUFFIX = "-as_written"  # of the names of those jobs
SEEDS = range(3)
# The clip of each edit in the table of the delivered videos. The recipe was tuned on the first three.
CASES = {
    "nada_sketch": DEMO,
    "nada_zombie": "ravdess_sad",
    "eyeglasses": "elf_source",
    "nada_pixar": "ravdess_surprised",
    "surprised": "princess_source",
}
FARNEBACK = "family.second_flow={_target_:tempcons.FarnebackFlow}"
WITH_CONTROLS = "metrics=all", "metrics.controls=true", FARNEBACK
SEPARATELY = "inversion=encoder", "phase=both"  # as in the paper, each frame is inverted by itself
SKETCH = "edit=nada_sketch", "phase=both"  # the README's first command
TRADE_OFF, GRID = "lambda_r_alpha", ("lambda_r=50,200,800", "alpha=0.01,0.12", "seed=0,1,2")
# The title and the settings of each change to our recipe.
PARTS = {
    "all": ("the whole recipe",),
    "losses": ("without L_photo and L_eps", "lambda_photo=0", "lambda_eps=0"),
    "target": ("without the target", "lambda_target=0"),
    "phase1": ("without phase 1", "phase=generator"),
    "phase2": ("without phase 2", "phase=latent"),
    "motion": ("without the motion step", "residual_motion=false"),
    "bfloat16": ("in bfloat16", "+callbacks.bfloat16._target_=experiments.paper.bfloat16.InBfloat16"),
}
# The recipes and edits that are trained with each flow, on a part of the demo clip.
FLOW_CASES = ("tempcons", "nada_sketch"), ("tempcons", "eyeglasses"), ("paper_literal", "nada_sketch")
FLOW_CHOICES = {"ours": [], "published": ["flow=raft_small"]}
ALONG_RAFT = (
    *("phase=both", "clip.start=10", "clip.num_frames=24"),
    "family.second_flow={_target_:tempcons.pretrained_raft,weights:raft-small}",
)
STYLE_CLIPS = {
    "nada_zombie": "speaker",
    "nada_pixar": "slow_blink",
    "nada_sketch": "ravdess_sad",
    "nada_elf": "elf_source",
    "nada_disney_princess": "ravdess_surprised",
}
SWEEPS = "sweeps"  # the folder in output.root
COLUMNS = "edit domain phase seed settings method is_result e_warp e_warp_2 e_long lpips drift sharpness motion"
COLUMNS += " followed blinks e_warp_lai2018 coarse_detail code_distance"


def sweep_rows(clip: str, labels: Row, sweep: Path) -> Iterator[Row]:
    """Yield the metrics of every method in every run of a sweep."""
    for row in read_metrics(sweep).to_dict("records"):
        document = json.loads((sweep / row["job"] / "metrics.json").read_text(encoding="utf-8"))
        origin = {"clip": clip, "frames": document["conditions"]["frames"], **labels}
        yield origin | {column: row[column] for column in COLUMNS.split()}


def sweep_job(options: Options, name: str, clip: str, settings: Sequence[str], **labels: str) -> Job:
    """Return the job that runs a sweep on a clip; ``labels`` are further columns of its rows."""
    return Job(
        name,
        lambda folder: [options.run(clip, folder, "-m", *settings, f"sweep.name={name}")],
        lambda folder: sweep_rows(clip, labels, folder / SWEEPS / name),
    )


def excerpt_settings(experiment: str, options: Options) -> Iterator[tuple[str, str, list[str]]]:
    """Yield the name, clip and settings of each edit and seed in one of the paper's tables."""
    for seed, (edit, clip) in product(range(options.repeats), EDITS[experiment].items()):
        settings = [f"edit={edit}", f"seed={seed}"]
        settings += [f"clip.start={STARTS[clip]}", f"clip.num_frames={EXCERPT_FRAMES}"]
        yield f"{edit}-{seed}", clip, settings


def edit_jobs(experiment: str, options: Options) -> Iterator[Job]:
    """One of the paper's tables: each of its edits on the excerpt of one clip."""
    for name, clip, settings in excerpt_settings(experiment, options):
        yield sweep_job(options, name, clip, [f"experiment={experiment}", *settings])


def with_raft_hash(job: Job) -> Job:
    """Add a column to a run's rows that identifies its file of the published RAFT."""

    def read(folder: Path) -> Iterator[Row]:
        [manifest] = folder.glob(f"{SWEEPS}/*/*/manifest.json")
        weights = json.loads(manifest.read_text(encoding="utf-8"))["weights"]
        raft = next(record for record in weights if record["name"] == "raft-small")
        return (row | {"raft": f"SHA-256 {raft['sha256'][:8]}"} for row in job.read(folder))

    return replace(job, read=read)


def compared_jobs(experiment: str, options: Options) -> Iterator[Job]:
    """Table 1 or 2. The paper as written aligns the frames differently, so it has runs of its own."""
    for name, clip, settings in excerpt_settings(experiment, options):
        yield with_raft_hash(sweep_job(options, name + AS_WRITTEN_SUFFIX, clip, [*settings, *AS_WRITTEN, FARNEBACK]))
    yield from edit_jobs(experiment, options)


def flow_jobs(options: Options) -> Iterator[Job]:
    """The ``FLOW_CASES``, trained with our flow and with the published RAFT, and measured along the latter too."""
    for (recipe, edit), (flow, choice) in product(FLOW_CASES, FLOW_CHOICES.items()):
        settings = [f"recipe={recipe}", f"edit={edit}", *choice, *ALONG_RAFT]
        yield with_raft_hash(sweep_job(options, f"{recipe}-{edit}-{flow}", DEMO, settings, recipe=recipe, flow=flow))


def case_jobs(cases: Mapping[str, str], settings: Sequence[str], options: Options) -> Iterator[Job]:
    """Each edit on its clip. A run that goes on to the delivered video adds that video's scores to two of its rows."""

    def read(job: Job, folder: Path) -> Iterator[Row]:
        [run] = (path.parent for path in folder.glob(f"{SWEEPS}/*/*/metrics.json"))
        for row in job.read(folder):
            video = "result" if row["is_result"] else row["method"]
            scores = delivered_scores(run).get(video, {}) if row["phase"] == "full" else {}
            yield row | {f"delivered_{name}": value for name, value in scores.items()}

    for seed, (edit, clip) in product(range(options.repeats), cases.items()):
        job = sweep_job(options, f"{edit}-{seed}", clip, [f"edit={edit}", *settings, f"seed={seed}"])
        yield Job(job.name, job.commands, partial(read, job))


def part_jobs(options: Options) -> Iterator[Job]:
    """The sketch on the demo clip, with each of the ``PARTS``."""
    for seed, (part, (_, *changes)) in product(SEEDS, PARTS.items()):
        by_name = {setting_name(setting): setting for setting in (*SKETCH, *changes, f"seed={seed}")}
        yield sweep_job(options, f"{part}-{seed}", DEMO, list(by_name.values()), part=part)


def trade_off_jobs(options: Options) -> Iterator[Job]:
    """The manual's sweep over lambda_r and alpha, which also writes its plot into the docs."""
    sweep = sweep_job(options, TRADE_OFF, DEMO, [*SKETCH, *GRID])

    def commands(folder: Path) -> list[Command]:
        jobs = folder / SWEEPS / TRADE_OFF
        # With --out, the command would refuse to replace the picture in the docs, of which it has no record.
        copy = f"import shutil; shutil.copy({str(jobs / f'{TRADE_OFF}.png')!r}, {str(ROOT / 'docs')!r})"
        return [*sweep.commands(folder), ["-m", "tempcons", "sweep", "plot", str(jobs)], ["-c", copy]]

    yield Job(sweep.name, commands, sweep.read)
