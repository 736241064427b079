"""Train the bundled Pixar style: as edit=nada_text does, but with further losses that keep people's colours.

    python -m experiments.weights.pixar_style tempcons/assets/nada_pixar.safetensors

A last training removes the grain that the generator renders at 512 px. The style keeps the bundled one's frame filter.
The same command resumes an interrupted training.
"""

import argparse
import logging
from dataclasses import replace
from pathlib import Path

import cv2
import torch
import torch.nn.functional as F
from safetensors.torch import load_file, save_file
from torch import Tensor
from torch.utils.data import DataLoader, TensorDataset

from experiments.weights.generated_faces import LICENCE
from tempcons.api import compose
from tempcons.base.cache import Cache
from tempcons.editing.adaptation import add_difference
from tempcons.editing.editors import TextStyle
from tempcons.editing.styles.detail import FULL_SIZE, DetailTraining
from tempcons.editing.styles.file import decode_style, save_style
from tempcons.editing.styles.from_text import VideoStyleTraining, train_for_video
from tempcons.editing.styles.generated import NoisyGenerator, generate_people
from tempcons.editing.styles.learn import EPOCH_STEPS
from tempcons.editing.styles.likeness import TONE_SIGMA, FaceView, high_pass, log_colour
from tempcons.editing.styles.portrait import PortraitFolder
from tempcons.faces import mesh
from tempcons.networks.context import Context
from tempcons.networks.family import load_family
from tempcons.networks.training.fit import fit
from tempcons.networks.weights.assets import Asset, load_asset
from tempcons.run.preflight import prepare_run

TEXT = "3D Render in the Style of Pixar"  # StyleGAN-NADA's own text for this style
VIDEO_STEPS, DETAIL_STEPS, DETAIL_PEOPLE = 80, 200, 44
EYE_MARGIN = 0.015  # the style enlarges the eyes by about this fraction of the image's side
LAMBDA_COLD, LAMBDA_TINT = 0.5, 5.0
# The bilateral filter that removes grain from the targets at 512 px: its sigmas in grey levels and in px.
GRAIN_LEVELS, GRAIN_PX = 25, 2


class OwnColoursTraining(VideoStyleTraining):
    """Keeps the colours of skin and eyes. CLIP would give everybody lilac shadows, a red nose and bluish eyes."""

    def likeness_loss(self, view: FaceView) -> Tensor:
        eyes = view.mask(mesh.LEFT_EYE, EYE_MARGIN) + view.mask(mesh.RIGHT_EYE, EYE_MARGIN)
        loss = super().likeness_loss(view) + LAMBDA_COLD * cold_loss(view.before, view.after, eyes)
        return loss + LAMBDA_TINT * tint_loss(view.before, view.after, view.mask(mesh.OUTLINE), view.size)


def cold_loss(before: Tensor, after: Tensor, mask: Tensor) -> Tensor:
    """Return how much further green or blue exceeds red in ``after`` (B, 3, H, W), within a mask (H, W)."""
    old, new = (F.relu(image[:, 1:].amax(1) - image[:, 0]) for image in (before, after))
    return (mask * F.relu(new - old)).mean() / mask.mean()


def tint_loss(before: Tensor, after: Tensor, mask: Tensor, size: int) -> Tensor:
    """Return the smooth change in log colour within a mask (H, W), apart from that of the brightness.

    ``before`` and ``after`` are crops (B, 3, H, W) of images of ``size`` px.
    """
    change = log_colour(after) - log_colour(before)
    tint = change - change.mean(1, keepdim=True)
    smooth = tint - high_pass(tint, TONE_SIGMA * size / 2)
    return (mask * smooth.abs()).mean() / mask.mean()


def train_detail(style: Asset, context: Context) -> dict[str, Tensor]:
    """Return a style's differences, with those of layers above 128 px that render its images without grain."""
    generator = context.family.stylegan("a style")
    people = generate_people(DETAIL_PEOPLE, context)

    def render_targets(folder: Path) -> None:
        styled = NoisyGenerator(add_difference(generator, style, 1.0))
        for number, person in enumerate(people):
            styled.select(number)
            pixels = cv2.bilateralFilter(styled.render(people.codes[[number]]), -1, GRAIN_LEVELS, GRAIN_PX)
            replace(person, pixels=pixels).save(folder, number)

    def train(folder: Path) -> None:
        module = DetailTraining(generator, people.codes, targets, context.family.perceptual, DETAIL_STEPS, context.seed)
        module.add_differences(style.tensors)
        epoch = DataLoader(TensorDataset(torch.arange(EPOCH_STEPS)))
        fit(module, epoch, folder, context.trainer.alone(), "learning the style detail", steps=DETAIL_STEPS)
        save_file(module.differences(), folder / "differences.safetensors")

    depends = {"people": people, "style": style.tensors}
    targets = PortraitFolder(context.cache.get("style_targets", depends, render_targets))
    folder = context.cache.get("style_detail", depends | {"targets": targets}, train, resumable=True)
    return load_file(folder / "differences.safetensors")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", type=Path)
    parser.add_argument("settings", nargs="*", help="as for train.py edit=nada_text")
    args = parser.parse_args()
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    config = compose("edit=nada_text", f"edit.target={TEXT}", *args.settings)
    family = load_family(config.family, prepare_run(config, args.out.parent), config.inversion.encoder)
    context = Context(family, Cache(Path(config.output.cache)), config.trainer, config.seed)
    editor = config.edit.editor
    assert isinstance(editor, TextStyle)
    style = train_for_video(editor.prepare(context), VIDEO_STEPS, context, OwnColoursTraining)
    frame_filter = decode_style(load_asset("nada_pixar")).frame_filter
    assert frame_filter is not None
    save_style(args.out, train_detail(style, context), frame_filter, family.name, LICENCE, FULL_SIZE)


if __name__ == "__main__":
    main()
