"""Train a style from a text, and save it as a style file.

    python -m experiments.weights.text_style oil.safetensors "edit.target=oil painting"
    python -m experiments.weights.text_style princess.safetensors --style princess --real DATA

The first command trains as edit=nada_text does. The second follows the recipe of a bundled style:

1. CLIP changes the generator, as with edit=nada_text, but with further losses that keep people's colours.
2. If the recipe has other proportions or ears, the generator learns to render its own faces with those.
3. The layers for 512 and 1024 px learn to render the same faces without grain.

``DATA`` is the folder of :mod:`experiments.weights.real_people`. The same command resumes an interrupted training.
"""

import argparse
import logging
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

import cv2
import numpy as np
import torch
from safetensors.torch import load_file, save_file
from torch import Tensor
from torch.utils.data import DataLoader, TensorDataset

from experiments.weights.generated_faces import LICENCE
from experiments.weights.own_colours import OwnColoursTraining
from experiments.weights.painted_blinks import PaintedBlinkTraining, with_closed_lids
from experiments.weights.real_people import invert_real_people
from experiments.weights.reshaped_faces import (
    Proportions,
    with_ears,
    with_eyes,
    with_face,
    with_mouth,
    with_proportions,
    without_frown,
)
from tempcons.api import compose, setting
from tempcons.base.arrays import blur
from tempcons.base.cache import Cache
from tempcons.base.cache.code_hash import hash_function
from tempcons.base.runtime.progress import track
from tempcons.base.settings.frame_filter import FrameFilter
from tempcons.compositing.style_layer.frame_filter import apply_filter
from tempcons.editing.adaptation import add_difference
from tempcons.editing.editors import TextStyle
from tempcons.editing.styles.detail import FULL_SIZE, DetailTraining
from tempcons.editing.styles.file import StyleFile, decode_style, save_style
from tempcons.editing.styles.from_text import train_for_video
from tempcons.editing.styles.generated import NoisyGenerator, blinks, generate_people
from tempcons.editing.styles.inverted import InvertedFrame, InvertedPeople, render_inverted
from tempcons.editing.styles.portrait import PortraitFolder
from tempcons.networks.context import Context
from tempcons.networks.family import load_family
from tempcons.networks.training.fit import fit
from tempcons.networks.weights.arrays import STYLE_KIND
from tempcons.networks.weights.assets import load_asset, save_asset
from tempcons.run.preflight import prepare_run
from tempcons.studio.example_styles.learn import DETAIL_SHARPENING, EPOCH_STEPS

Differences = dict[str, Tensor]
Training = PaintedBlinkTraining | DetailTraining

TEXT_LAYERS = "blocks.2.", "blocks.3.", "blocks.4."  # the layers from 32 to 128 px, which CLIP trains
# The bilateral filter that removes grain from the targets at 512 px: its sigmas in grey levels and in px.
GRAIN_LEVELS, GRAIN_PX = 25, 2
# An unsharp mask on reshaped targets, with its blur in px. The generator learns to render them softer than they are.
SHARPENING, SHARPENING_SIGMA = 0.35, 2.5


@dataclass(frozen=True)
class Recipe:
    """The values in which the styles differ."""

    text: str
    frame_filter: FrameFilter
    start: str | None = None  # the bundled style that takes the place of StyleGAN-NADA's training
    video_steps: int = 80  # see :mod:`tempcons.editing.styles.from_text`
    make_up: bool = False  # see :class:`OwnColoursTraining`
    strength: float = 1.0  # a factor on what CLIP has changed
    proportions: Proportions = field(default_factory=Proportions)
    frown: bool = True  # the targets keep the lines between the brows
    ears: str | None = None  # the bundled style whose ears this one gets
    shape_steps: int = 0  # steps that learn the proportions and ears
    detail_steps: int = 200
    people: int = 44  # the number of generated people in these two trainings


RECIPES = {
    "pixar": Recipe("3D Render in the Style of Pixar", FrameFilter(smoothing=0.06, saturation=0.99)),
    "princess": Recipe(
        "Disney Princess",
        FrameFilter(smoothing=0.12),
        start="nada_pixar",
        make_up=True,
        strength=1.25,
        proportions=Proportions(eyes=(1.28, 1.55), nose=0.82, bridge=0.9, jaw=0.87, chin=0.72),
        frown=False,
        shape_steps=2500,
        detail_steps=700,
        people=240,
    ),
    "elf": Recipe(
        "Tolkien elf",
        FrameFilter(smoothing=0.06, saturation=0.75),
        video_steps=0,
        strength=0.6,
        proportions=Proportions(eyes=(1.1, 1.12), nose=0.92, jaw=0.88),
        ears="nada_elf",
        shape_steps=2500,
        detail_steps=700,
        people=240,
    ),
}


def bundled(name: str) -> Differences:
    """Return the differences of a bundled style."""
    return decode_style(load_asset(name)).differences


def train_text(recipe: Recipe, editor: TextStyle, context: Context) -> Differences:
    """Return the differences that CLIP gives the generator."""
    start = bundled(recipe.start) if recipe.start else {}
    if recipe.start is None:
        editor = editor.prepare(context)
    else:
        tensors = {name: value for name, value in start.items() if name.startswith(TEXT_LAYERS)}
        editor = replace(editor, trained=replace(load_asset(recipe.start), tensors=tensors))
    trained = editor.trained
    if recipe.video_steps:
        trained = train_for_video(editor, recipe.video_steps, context, OwnColoursTraining, make_up=recipe.make_up)
    return at_strength(start, trained.tensors, recipe.strength)


def at_strength(start: Differences, trained: Differences, strength: float) -> Differences:
    """Scale what a training has changed. ``start`` lacks the layers that began with the generator's own weights."""
    scaled = {name: strength * value + (1 - strength) * start.get(name, 0) for name, value in trained.items()}
    return start | scaled


def render_targets(
    recipe: Recipe,
    style: Differences,
    people: PortraitFolder,
    codes: Tensor,
    context: Context,
    frames: Sequence[InvertedFrame] = (),
) -> PortraitFolder:
    """Return people with these codes (N, L, D) as the finished style should render them. The result is cached.

    Args:
        frames: give the noise maps of inverted people; generated people have none.
    """
    styles = {"styled": style}
    if recipe.shape_steps:
        styles["plain"] = {}
    if recipe.ears:
        styles["eared"] = bundled(recipe.ears)

    def make(folder: Path) -> None:
        base = context.family.stylegan("a style")
        generators = {
            name: NoisyGenerator(add_difference(base, StyleFile(differences, None, {}), 1.0))
            for name, differences in styles.items()
        }
        for number, person in enumerate(track(people, "rendering the targets", len(people))):
            images = {}
            for name, generator in generators.items():
                if frames:
                    generator.select_inverted(frames[number].generator, codes[[number]])
                else:
                    generator.select(number)
                images[name] = generator.render(codes[[number]])
            is_blinking = frames[number].blinks if frames else blinks(number)
            replace(person, pixels=compose_target(recipe, images, person.points, is_blinking)).save(folder, number)

    depends = {
        "people": [people, codes, frames],
        "styles": styles,
        "recipe": recipe,
        "code": [hash_function(compose_target), hash_function(with_face)],
    }
    return PortraitFolder(context.cache.get("style_targets", depends, make))


def compose_target(
    recipe: Recipe, renderings: dict[str, np.ndarray], points: np.ndarray, is_blinking: bool
) -> np.ndarray:
    """Return a person's target (CROP_PX, CROP_PX, 3) uint8, from their renderings and their mesh (468, 3)."""
    if not recipe.shape_steps:
        return cv2.bilateralFilter(renderings["styled"], -1, GRAIN_LEVELS, GRAIN_PX)
    images = {name: pixels / np.float32(255) for name, pixels in renderings.items()}
    image = with_face(images["plain"], images["styled"], points)
    if is_blinking:  # a style smears the lashes of closed eyes, or paints an iris on the lids
        image = with_eyes(image, images["plain"], points)
    image = with_mouth(image, images["plain"], points)  # a style spoils the teeth, and weakens speech
    if not recipe.frown:
        image = without_frown(image, points)
    if recipe.ears:
        image = with_ears(image, images["eared"], points)
    image = with_proportions(apply_filter(image, recipe.frame_filter), points, recipe.proportions)
    image += SHARPENING * (image - blur(image, SHARPENING_SIGMA))
    return np.rint(255 * image.clip(0, 1)).astype(np.uint8)


def train_on_targets(recipe: Recipe, style: Differences, real: InvertedPeople | None, context: Context) -> Differences:
    """Return the finished differences of a style that CLIP has trained. Half of the steps show the ``real`` people."""
    family = context.family
    people = generate_people(recipe.people, context)
    codes = with_closed_lids(people.codes) if recipe.shape_steps else people.codes
    targets = render_targets(recipe, style, people, codes, context)
    inverted = None
    if real is not None:
        real_codes = torch.cat([frame.code for frame in real.frames])
        real_targets = render_targets(recipe, style, real, real_codes, context, real.frames)
        inverted = InvertedPeople(real_targets.folder, real.frames)

    def train(kind: type[Training], stage: str, steps: int, start: Differences) -> Differences:
        def make(folder: Path) -> None:
            module = kind(family.stylegan("a style"), codes, targets, family.perceptual, steps, context.seed, inverted)
            module.add_differences(start)
            epoch = DataLoader(TensorDataset(torch.arange(min(EPOCH_STEPS, steps))))
            fit(module, epoch, folder, context.trainer.alone(), f"learning the {stage.replace('_', ' ')}", steps=steps)
            save_file(module.differences(), folder / "differences.safetensors")

        depends = {"targets": [targets, inverted], "codes": codes, "start": start, "steps": steps, "seed": context.seed}
        depends["code"] = hash_function(kind)
        return load_file(context.cache.get(stage, depends, make, resumable=True) / "differences.safetensors")

    if recipe.shape_steps:
        # Ears take far longer to learn than a face does, so the training starts from the style that has them.
        start = bundled(recipe.ears) if recipe.ears else style
        style = train(PaintedBlinkTraining, "style", recipe.shape_steps, start)
    return train(DetailTraining, "style_detail", recipe.detail_steps, style)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", type=Path)
    parser.add_argument("settings", nargs="*", help="as for train.py edit=nada_text")
    parser.add_argument("--style", choices=RECIPES, help="the bundled style whose recipe is followed")
    parser.add_argument("--real", type=Path, help="folder with the clip and the portraits of real people")
    args = parser.parse_intermixed_args()
    if args.real and not args.style:
        parser.error("--real needs --style")
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    recipe = RECIPES.get(args.style)
    text = [setting("edit.target", recipe.text)] if recipe else []
    config = compose("edit=nada_text", *text, *args.settings)
    family = load_family(config.family, prepare_run(config, args.out.parent), config.inversion.encoder)
    work = Path(config.output.cache)
    context = Context(family, Cache(work), config.trainer, config.seed)
    editor = config.edit.editor
    assert isinstance(editor, TextStyle)
    if recipe is None:
        texts = {"source": editor.source, "target": editor.target}
        save_asset(args.out, editor.prepare(context).trained.tensors, STYLE_KIND, texts, LICENCE)
        return
    real = render_inverted(invert_real_people(args.real, work, context), context) if args.real else None
    differences = train_on_targets(recipe, train_text(recipe, editor, context), real, context)
    frame_filter = replace(recipe.frame_filter, sharpening=DETAIL_SHARPENING)
    licence = f"{LICENCE}; trained on FFHQ, CC BY-NC-SA 4.0" if real else LICENCE
    save_style(args.out, differences, frame_filter, family.name, licence, FULL_SIZE)


if __name__ == "__main__":
    main()
