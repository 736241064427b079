"""Zero-shot classification of the five styles and of the photo.

    python -m experiments.benchmarks.judges.styles --sheet docs/styles.webp

The judges are CLIP ViT-B/16 (MIT), which needs the extra "clip", and SigLIP (Apache-2.0). Only SigLIP is
independent: CLIP also trains the styles from a text.
"""

import argparse
from collections.abc import Callable
from pathlib import Path

import numpy as np
import pandas as pd
import torch
import torch.nn.functional as F
from PIL import Image
from torch import Tensor

from experiments.weights.generated_faces import load_base
from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.editing.adaptation import add_difference
from tempcons.editing.styles.generated import NoisyGenerator
from tempcons.networks.mobile_stylegan import HEAD_SIZE
from tempcons.networks.weights import registry
from tempcons.networks.weights.assets import load_asset
from tempcons.networks.weights.fetch import fetch
from tempcons.networks.weights.load import load_clip
from tempcons.studio.prompts import TEXT_MODEL_WEIGHTS
from tempcons.studio.prompts.siglip import text_features, tokenize
from tempcons.studio.prompts.siglip_image import image_features
from tempcons.studio.prompts.text_model import vocabulary

PROMPTS = {
    "photo": "a photo",
    "nada_sketch": "a pencil sketch",
    "nada_pixar": "a Pixar character",
    "nada_disney_princess": "a Disney princess",
    "nada_elf": "an elf",
    "nada_zombie": "a zombie",
}
# "A photo" and "a pencil sketch" name no subject, unlike the other four; the second set of prompts gives them one.
WITH_SUBJECT = PROMPTS | {"photo": "a photo of a person", "nada_sketch": "a pencil sketch of a person"}
PROMPT_SETS = {"bare": PROMPTS, "with subject": WITH_SUBJECT}
CLIP, SIGLIP_IMAGE = "clip-vit-b-16", "siglip-image"
TRUNCATION, INPUT_PX = 0.7, 224
SHEET_FACES, SHEET_PX = 3, 224


def load_judges() -> Callable[[Tensor], dict[tuple[str, str], Tensor]]:
    """Return a function from images (B, 3, H, W) in [-1, 1] to their scores (B, 6), by judge and set of prompts."""
    fetch([CLIP, SIGLIP_IMAGE, *TEXT_MODEL_WEIGHTS])
    files = registry.require([CLIP, SIGLIP_IMAGE, *TEXT_MODEL_WEIGHTS])
    clip = load_clip(files[CLIP])
    clip.prompts = [str]  # without ImageNet's templates
    texts = {}
    for name, prompts in PROMPT_SETS.items():
        tokens = torch.stack([tokenize(text, vocabulary()) for text in prompts.values()])
        texts["CLIP", name] = torch.stack([clip.text(text) for text in prompts.values()])
        texts["SigLIP", name] = text_features(tokens, str(files[TEXT_MODEL_WEIGHTS[0]]))

    def score(images: Tensor) -> dict[tuple[str, str], Tensor]:
        small = F.interpolate(images, INPUT_PX, mode="bicubic", antialias=True)
        features = {"CLIP": clip.images(images), "SigLIP": image_features(small, files[SIGLIP_IMAGE])}
        return {key: features[key[0]] @ text.T for key, text in sorted(texts.items())}

    return score


@torch.no_grad()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument(
        "--no-finish", action="store_true", help="has no effect: the generator's images are judged alone"
    )
    parser.add_argument("--styles", nargs="+", choices=list(PROMPTS)[1:], default=list(PROMPTS)[1:])
    parser.add_argument("--faces", type=int, default=20)
    parser.add_argument("--seed", type=int, default=2024)
    parser.add_argument("--sheet", type=Path, help="a picture of the first faces in all styles")
    args = parser.parse_args()
    keep_freed_memory()
    score = load_judges()
    base, mean = load_base(HEAD_SIZE)

    def count_right(crops: list[np.ndarray], name: str) -> dict[tuple[str, str], int]:
        images = torch.from_numpy(np.stack(crops)).permute(0, 3, 1, 2) / 127.5 - 1
        return {
            key: int((scores.argmax(1) == list(PROMPTS).index(name)).sum()) for key, scores in score(images).items()
        }

    codes = base.sample_codes(args.faces, torch.Generator().manual_seed(args.seed), TRUNCATION, mean).split(1)
    photos = list(map(NoisyGenerator(base).render, codes))
    columns = [photos]
    table = {"photo": count_right(photos, "photo")}
    for name in args.styles:
        columns.append(list(map(NoisyGenerator(add_difference(base, load_asset(name), 1.0)).render, codes)))
        table[name] = count_right(columns[-1], name)
    print(pd.DataFrame(table).to_markdown())
    if args.sheet:
        sheet = Image.fromarray(np.hstack([np.vstack(column[:SHEET_FACES]) for column in columns]))
        sheet.resize((len(columns) * SHEET_PX, SHEET_FACES * SHEET_PX), Image.Resampling.LANCZOS).save(args.sheet)


if __name__ == "__main__":
    main()
