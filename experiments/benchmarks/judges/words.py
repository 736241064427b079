"""Evaluate edits from text prompts: measure with CLIP whether the edited faces move towards the prompt.

The edits are fitted to SigLIP's features, so CLIP is an independent judge.

    python -m experiments.benchmarks.judges.words --sheet docs/words.webp
"""

import argparse
import re
from functools import cache
from pathlib import Path

import pandas as pd
import torch
import torch.nn.functional as F
from PIL import Image
from torch import Tensor

from tempcons.api import compose
from tempcons.base.frames import to_frames
from tempcons.editing.load import load_edit
from tempcons.networks.family import load_family
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.weights import registry
from tempcons.networks.weights.load import load_clip

TEXTS = """
    a man with a mustache; a person with a long beard; a bald person; curly hair; long hair; blond hair; gray hair
    red hair; bangs; a person with a hat; a person with glasses; dark glasses; red lipstick; heavy make-up; a big smile
    a sad person; an angry person; a surprised person; closed eyes; a child; a teenager; an old person; a chubby face
    a thin face; a tanned person; Johnny Depp; Marilyn Monroe; Albert Einstein; blue hair; a woman
"""
FACES = 10  # generated faces
BATCH = 5
TRUNCATION = 0.7  # truncation of their codes
SHEET_FACES = 5  # faces per row of the contact sheet
SHEET_PX = 128  # their side in px
CLIP = "clip-vit-b-32"


def render(codes: Tensor, generator: FaceGenerator) -> Tensor:
    """Render codes (N, L, D) as images (N, 3, S, S) in [-1, 1]."""
    return torch.cat([generator.synthesis(part).clamp(-1, 1) for part in codes.split(BATCH)])


def contact_sheet(rows: list[Tensor]) -> Image.Image:
    """Tile rows of images (N, 3, S, S) into one picture."""
    small = [F.interpolate(row[:SHEET_FACES], (SHEET_PX, SHEET_PX), mode="area") for row in rows]
    return Image.fromarray(to_frames(torch.cat([torch.cat(list(row), 2) for row in small], 1)[None])[0])


@torch.no_grad()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("texts", nargs="*", default=[text.strip() for text in re.split("[;\n]", TEXTS.strip())])
    parser.add_argument("--sheet", type=Path, help="write a contact sheet of faces before and after each edit")
    args = parser.parse_args()
    config = compose()
    family = load_family(config.family, torch.device("cpu"), config.inversion.encoder)
    clip = load_clip(registry.require([CLIP])[CLIP])
    generator = family.stylegan("this script")
    codes = generator.sample_codes(FACES, torch.Generator().manual_seed(1))
    codes = torch.lerp(family.mean_code, codes, TRUNCATION)
    rows = [render(codes, generator)]
    table = {}
    before = clip.images(rows[0])
    feature = cache(clip.text)
    for text in args.texts:
        edit = compose(f"edit={text}").edit
        apply = load_edit(edit, family).apply
        edited = torch.cat([apply(code[None], generator)[0] for code in codes])  # edit each face separately
        rows.append(render(edited, generator))
        text_direction = feature(edit.target) - feature(edit.source)
        gain = (clip.images(rows[-1]) - before) @ text_direction / (before @ text_direction).std()
        table[text] = {"nearer %": 100 * (gain > 0).float().mean().item(), "by": gain.mean().item()}
        print(text, table[text], flush=True)
    print(pd.DataFrame(table).T.to_markdown(floatfmt=(".0f", ".0f", ".1f")))
    if args.sheet:
        contact_sheet(rows).save(args.sheet, quality=80)


if __name__ == "__main__":
    main()
