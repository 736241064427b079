"""Try text prompts on real people: does the delivered video show them, and does the run say so if it doesn't?

    python -m experiments.judge_prompts a.mp4 b.mp4 clip.num_frames=8 --sheets runs/prompts

The videos are composited as drafts. CLIP, which takes no part in an edit or in a run's own check, is the judge: a
prompt shows if, among all prompts, it is one of the two that best describe what has changed in the video.
"""

import argparse
import logging
from dataclasses import replace
from logging.handlers import BufferingHandler
from pathlib import Path

import cv2
import numpy as np
import pandas as pd
import torch

from tempcons.api import compose
from tempcons.cache import Cache
from tempcons.commands.apply import split_settings
from tempcons.config import Config
from tempcons.context import Context
from tempcons.faces.crop import crop_to_source
from tempcons.faces.mesh_tracking import CROP_PX
from tempcons.faces.raster import silhouette
from tempcons.faces.template import load_template
from tempcons.family import load_family
from tempcons.frames import to_images
from tempcons.networks.clip import TextImageModel
from tempcons.person import Person, invert_person
from tempcons.planning.prompts import is_about_hair_only
from tempcons.results import Clip
from tempcons.runtime.allocator import keep_freed_memory
from tempcons.settings.retouch import retouch_for_prompt
from tempcons.stages.people import composite_person
from tempcons.stages.prompt_check import check_prompts, crop_with_hair
from tempcons.video.clip import read_clip
from tempcons.weights import registry
from tempcons.weights.fetch import fetch
from tempcons.weights.load import load_clip

PROMPTS = (
    *("blond hair", "gray hair", "red hair", "blue hair", "red lipstick"),
    *("a man with a mustache", "a goatee", "thick eyebrows", "heavy make-up", "a tanned person"),
    *("a sad person", "an old person", "a chubby face", "freckles", "closed eyes"),
    *("a bald person", "curly hair", "bangs", "a hat", "a parrot"),
)
JUDGE, TOP = "clip-vit-b-32", 2
SHOWS, WARNED, SILENT = "shows", "warned", "fails silently"


def head_crops(clip: Clip, person: Person) -> np.ndarray:
    """Crop the head in the first and the last frame; (2, CROP_PX, CROP_PX, 3) uint8."""
    crops = []
    for index in (0, len(person.geometry) - 1):
        quad, frame_id = person.geometry.head(index).quad, person.aligned.frame_ids[index]
        frame = clip.frames.take(int(np.searchsorted(clip.frame_ids, frame_id)))
        crops.append(crop_with_hair(frame, quad))
    return np.stack(crops)


def change_outside(prompt: str, person: Person, edited: Clip) -> float:
    """Return the largest mean change of a colour (0 to 255) on the face if the prompt is about hair, else off it."""
    head, dye = person.geometry.head(0), retouch_for_prompt(prompt)
    change = edited.frames.take(0).astype(np.float32) - person.clip.frames.take(0)
    if is_about_hair_only(prompt) or (dye and dye.kind == "hair"):
        hair = cv2.warpAffine(head.masks.hair, crop_to_source(head.quad, len(head.masks.hair)), change.shape[1::-1])
        outside = silhouette(head.points[load_template().shape[:, 1] > -0.2], change.shape[:2]) * (hair < 0.1)
    else:
        outside = silhouette(head.quad, change.shape[:2]) * (1 - silhouette(head.points, change.shape[:2]))
    return float(np.abs(change[outside > 0.5].mean(0)).max())


def try_prompt(prompt: str, config: Config, person: Person, context: Context) -> tuple[Clip, bool]:
    """Return the composited clip, and whether the run warned."""
    warnings, logger = BufferingHandler(1000), logging.getLogger("tempcons")
    warnings.setLevel(logging.WARNING)
    logger.addHandler(warnings)
    try:
        config = check_prompts(replace(config, edit=compose(f"edit={prompt}").edit), person, context)
        clip = composite_person(replace(config, draft=True), person, person.clip, context).clip
        clip.frames.take(0)  # retouches are fitted when they are first painted
    finally:
        logger.removeHandler(warnings)
    return clip, bool(warnings.buffer)


@torch.no_grad()
def rank_of(prompt: str, before: np.ndarray, after: np.ndarray, judge: TextImageModel, texts: torch.Tensor) -> int:
    """Return the prompt's rank, from 1, among ``PROMPTS`` as a description of the change between two sets of crops."""
    old, new = judge.images(to_images(np.concatenate([before, after]))).chunk(2)
    scores = texts @ (new - old).mean(0)
    return int((scores >= scores[PROMPTS.index(prompt)]).sum())


def main() -> None:
    """Print a table with a row for each prompt and a column for each clip."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("arguments", nargs="+", help="clips, and settings as for train.py")
    parser.add_argument("--sheets", type=Path, help="write a contact sheet for each clip into this folder")
    options = parser.parse_args()
    clips, settings = split_settings(options.arguments)
    keep_freed_memory()
    fetch([JUDGE, "siglip-text", "siglip-pieces"])
    judge, rows = load_clip(registry.require([JUDGE])[JUDGE]), []
    judge.prompts = ["{}".format, "a photo of {}".format]
    texts = torch.stack([judge.text(prompt) for prompt in PROMPTS])
    texts = torch.nn.functional.normalize(texts - judge.text("a person"), dim=1)
    for path in map(Path, clips):
        config = compose(f"clip.path={path}", "phase=direct", *settings)
        cache = Cache(Path(config.output.cache))
        family = load_family(config.family, torch.device("cpu"), config.inversion.encoder)
        context = Context(family, cache, config.trainer, config.seed, lambda phase: [], 0)
        person = invert_person(config, read_clip(config.clip, cache), context)
        before, tiles = head_crops(person.clip, person), []
        for prompt in PROMPTS:
            clip, has_warned = try_prompt(prompt, config, person, context)
            after = head_crops(clip, person)
            rank = rank_of(prompt, before, after, judge, texts)
            verdict = WARNED if has_warned else SHOWS if rank <= TOP else SILENT
            rows.append((prompt, path.stem, verdict, rank, change_outside(prompt, person, clip)))
            print(*rows[-1], flush=True)
            tiles.append(cv2.putText(after[1].copy(), f"{prompt}: {verdict}", (4, CROP_PX - 6), 0, 0.45, (255, 255, 0)))
        if options.sheets:
            options.sheets.mkdir(parents=True, exist_ok=True)
            sheet = np.vstack([np.hstack(tiles[first : first + 5]) for first in range(0, len(tiles), 5)])
            cv2.imwrite(str(options.sheets / f"{path.stem}.png"), sheet[..., ::-1])
    table = pd.DataFrame(rows, columns=["prompt", "clip", "verdict", "rank", "outside"])
    verdicts = table.pivot(index="prompt", columns="clip", values="verdict").loc[list(PROMPTS)]
    print(verdicts.assign(outside=table.groupby("prompt")["outside"].max().round(1)).to_markdown())
    print(table["verdict"].value_counts().to_string())


if __name__ == "__main__":
    main()
