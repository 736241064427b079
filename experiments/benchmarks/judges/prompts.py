"""Try text prompts on real people: does the delivered video show them, and does the run say so if it doesn't?

    python -m experiments.benchmarks.judges.prompts a.mp4 b.mp4 clip.num_frames=8 --sheets runs/prompts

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

from experiments.one_person import edit_alone
from tempcons.api import compose
from tempcons.base.cache import Cache
from tempcons.base.frames import to_images
from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.compositing.image_ops import disc
from tempcons.faces.crop import crop_to_source
from tempcons.faces.masks.wide_crop import WideCrop
from tempcons.faces.mesh_tracking import CROP_PX
from tempcons.faces.raster import silhouette
from tempcons.faces.template import load_template
from tempcons.networks.clip import TextImageModel
from tempcons.networks.context import Context
from tempcons.networks.family import load_family
from tempcons.networks.weights import registry
from tempcons.networks.weights.fetch import fetch
from tempcons.networks.weights.load import load_clip
from tempcons.run.config import Config
from tempcons.run.person import Person, invert_person
from tempcons.run.stages.editors import check_results
from tempcons.studio.commands.apply import split_settings
from tempcons.studio.prompts.checks import crop_with_hair
from tempcons.video.buffer import RgbBuffer
from tempcons.video.clip import read_clip
from tempcons.video.clip_frames import Clip

# Each prompt, and the part of the head that it may change.
REGIONS = {
    **dict.fromkeys(("blond hair", "gray hair", "red hair", "blue hair"), "hair"),
    "red lipstick": "lower face",
    "a man with a mustache": "lower face",
    "a goatee": "lower face",
    "thick eyebrows": "upper face",
    "heavy make-up": "face",
    "a tanned person": "person",
    "a sad person": "face",
    "an old person": "person",
    "a chubby face": "face",
    "freckles": "face",
    "closed eyes": "upper face",
    **dict.fromkeys(("a bald person", "curly hair", "bangs", "a hat"), "hair"),
    "a parrot": "face",
}
PROMPTS = tuple(REGIONS)
JUDGE, TOP = "clip-vit-b-32", 2
BORDER = 0.12  # eye distances
# By whether the prompt shows, and whether the run warned.
VERDICTS = {(True, False): "shows", (True, True): "shows, warned", (False, True): "warned", (False, False): "silent"}


def head_crops(clip: Clip, person: Person) -> np.ndarray:
    """Crop the head in the first and the last frame; (2, CROP_PX, CROP_PX, 3) uint8."""
    crops = []
    for index in (0, len(person.geometry) - 1):
        quad = person.geometry.head(index).quad
        frame_id = person.aligned.frame_ids[index]
        frame = clip.frames.take(int(np.searchsorted(clip.frame_ids, frame_id)))
        crops.append(crop_with_hair(frame, quad))
    return np.stack(crops)


def change_outside(region: str, person: Person, edited: Clip) -> float:
    """Return the largest mean change of a colour (0 to 255) in the first frame, in any part outside a region.

    The parts are the face's halves, the hair and the background, each without its border.
    """
    head = person.geometry.head(0)
    source = person.clip.frames.take(0)
    crop = WideCrop.from_frame(head, RgbBuffer(source))
    height = load_template().shape[:, 1]
    size = source.shape[:2]
    to_source = crop_to_source(crop.quad, len(crop.pixels))
    hair = cv2.warpAffine(crop.masks.hair, to_source, size[::-1])
    background = cv2.warpAffine(crop.masks.background, to_source, size[::-1])
    if region == "hair":  # new hair or a hat covers some of the background
        after = WideCrop.from_frame(head, RgbBuffer(edited.frames.take(0))).masks.background
        background = np.minimum(background, cv2.warpAffine(after, to_source, size[::-1]))
    parts = {
        "upper face": silhouette(head.points[(height > -0.2) & (height < 0.45)], size) * (hair < 0.1),
        "lower face": silhouette(head.points[height > 0.6], size) * (hair < 0.1),
        "hair": hair,
        "background": background * (hair < 0.1),
    }
    change = edited.frames.take(0).astype(np.float32) - source
    border = disc(round(BORDER * head.pose.scale) | 1)
    outside = ["background"] if region == "person" else [name for name in parts if region not in name]
    masks = [cv2.erode(parts[name], border) > 0.8 for name in outside]
    return max(float(np.abs(change[mask].mean(0)).max()) for mask in masks if mask.any())


def try_prompt(prompt: str, config: Config, person: Person, context: Context) -> tuple[Clip, bool]:
    """Return the composited clip, and whether the run warned."""
    warnings = BufferingHandler(1000)
    logger = logging.getLogger("tempcons")
    warnings.setLevel(logging.WARNING)
    logger.addHandler(warnings)
    try:
        config = check_results(replace(config, edit=compose(f"edit={prompt}").edit), person, context)
        clip = edit_alone(replace(config, draft=True), person, context).clip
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
    judge = load_clip(registry.require([JUDGE])[JUDGE])
    rows = []
    judge.prompts = ["{}".format, "a photo of {}".format]
    texts = torch.stack([judge.text(prompt) for prompt in PROMPTS])
    texts = torch.nn.functional.normalize(texts - judge.text("a person"), dim=1)
    for path in map(Path, clips):
        config = compose(f"clip.path={path}", "phase=direct", *settings)
        cache = Cache(Path(config.output.cache))
        family = load_family(config.family, torch.device("cpu"), config.inversion.encoder)
        context = Context(family, cache, config.trainer, config.seed, lambda phase: [], 0)
        person = invert_person(config, read_clip(config.clip, cache), context)
        before = head_crops(person.clip, person)
        tiles = []
        for prompt in PROMPTS:
            clip, has_warned = try_prompt(prompt, config, person, context)
            after = head_crops(clip, person)
            rank = rank_of(prompt, before, after, judge, texts)
            verdict = VERDICTS[rank <= TOP, has_warned]
            rows.append((prompt, path.stem, verdict, rank, change_outside(REGIONS[prompt], person, clip)))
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
