"""Learn a style: examples -> frame filter and atlas -> targets for generated people -> fine-tuned generator."""

import math
from collections.abc import Sequence
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

import numpy as np
import torch
from PIL import Image
from torch.utils.data import DataLoader, TensorDataset

from tempcons.base.arrays import blur, resized_square
from tempcons.base.cache import Cache
from tempcons.base.frames import evenly_spaced
from tempcons.base.runtime.progress import track
from tempcons.base.settings.frame_filter import FrameFilter
from tempcons.compositing.image_ops import ramp
from tempcons.compositing.style_layer.frame_filter import apply_filter
from tempcons.editing.styles.detail import FULL_SIZE, DetailTraining
from tempcons.editing.styles.file import StyleFile, read_style, save_style
from tempcons.editing.styles.generated import (
    MIN_PEOPLE,
    GeneratedPeople,
    NoisyGenerator,
    blinks,
    count_people,
    generate_people,
    has_two_outputs,
)
from tempcons.editing.styles.inverted import InvertedClip, InvertedPeople, render_inverted
from tempcons.editing.styles.portrait import AlignedPortrait, PortraitFolder
from tempcons.editing.styles.training import StyleTraining
from tempcons.faces.head import MASK_PX
from tempcons.networks.context import Context
from tempcons.networks.mobile_stylegan import HEAD_SIZE
from tempcons.networks.training.fit import fit
from tempcons.studio.example_styles.atlas import mean_atlas, sharp_atlas, to_log
from tempcons.studio.example_styles.examples import align_examples
from tempcons.studio.example_styles.filter_fit import fit_frame_filter
from tempcons.studio.example_styles.target_preview import save_sheet, save_target_preview
from tempcons.studio.example_styles.transfer import transfer_style

STYLE_FILE, PREVIEW_FILE = "style.safetensors", "style_preview.jpg"
DETAIL_FRACTION = 0.75  # steps for the layers above 128 px, as a fraction of the main training's steps
DETAIL_SHARPENING = 0.7  # the sharpening of a style with learned detail; more turns pores into flickering grain
REFERENCE_PEOPLE = 40  # the mean photo is computed from at most this many generated people
ADDED_RAMP = 0.15, 0.4  # over this range of the change in log colour, a pixel starts to count as added by the style
EPOCH_STEPS = 50  # the number of steps between two checkpoints
PREVIEW_COLUMNS, PREVIEW_PX = 6, 320

Training = StyleTraining | DetailTraining


def learn_style(
    source: Path | FrameFilter,
    steps: int,
    context: Context,
    faces: int | None = None,
    start: StyleFile | None = None,
    detail_steps: int | None = None,
    target_preview: Path | None = None,
    clips: Sequence[InvertedClip] = (),
) -> Path:
    """Learn a style, and return the folder that has ``STYLE_FILE`` and ``PREVIEW_FILE``. It is cached.

    Args:
        source: a folder of examples; or a frame filter, whose results are then the examples.
        steps: number of training steps. With 0, the frame filter and the images at 256 px remain those of ``start``.
        faces: number of generated people; None: in proportion to the steps.
        start: a style to go on from.
        detail_steps: number of steps for the layers above 128 px, if the generator renders 256 px without them;
            None: in proportion to the steps.
        target_preview: a picture of the examples and their targets to write before the training.
        clips: inversions whose frames are trained on as often as the generated people.

    Raises:
        InputError: no example is usable.
        KeyboardInterrupt: stopped by the user; the next run resumes from the last checkpoint.
    """
    family = context.family
    trainer = context.trainer.alone()
    generator = context.family.stylegan("a style")
    examples = align_examples(source, context.cache) if isinstance(source, Path) else source
    people = generate_people(max(faces, MIN_PEOPLE) if faces else count_people(steps), context)
    targets, frame_filter = make_targets(examples, people, context.cache)
    if target_preview is not None and not isinstance(examples, FrameFilter):
        save_target_preview(target_preview, examples, people, targets)
    inverted = make_inverted_targets(examples, people, clips, context) if clips else None
    if start is not None and not steps:
        frame_filter = start.frame_filter or frame_filter

    def train(kind: type[Training], stage: str, steps: int, start: StyleFile | None, size: int) -> Path:
        def make(folder: Path) -> None:
            module = kind(generator, people.codes, targets, family.perceptual, steps, context.seed, inverted)
            if start is not None:
                module.add_differences(start.differences)
            if steps:
                epoch = DataLoader(TensorDataset(torch.arange(min(EPOCH_STEPS, steps))))
                fit(module, epoch, folder, trainer, f"learning the {stage.replace('_', ' ')}", steps=steps)
            has_detail = kind is DetailTraining and steps > 0
            saved = replace(frame_filter, sharpening=DETAIL_SHARPENING) if has_detail else frame_filter
            save_style(folder / STYLE_FILE, module.differences(), saved, family.name, size=size)
            shown = targets if isinstance(examples, FrameFilter) else examples
            _save_preview(folder / PREVIEW_FILE, shown, people, module.generator)

        depends = {
            "people": people,
            "targets": [examples, targets, frame_filter],
            "inverted": inverted and [inverted, inverted.frames],
            "start": start and start.differences,
            "generator": generator,
            "settings": {"steps": steps, "size": size, "family": family.name, "trainer": trainer, "seed": context.seed},
            **family.cache_key("perceptual"),
        }
        return context.cache.get(stage, depends, make, resumable=True)

    if not has_two_outputs(generator):
        return train(StyleTraining, "style", steps, start, family.size)
    if steps:
        start = read_style(train(StyleTraining, "style", steps, start, HEAD_SIZE) / STYLE_FILE, family.name)
    detail_steps = math.ceil(DETAIL_FRACTION * steps) if detail_steps is None else detail_steps
    return train(DetailTraining, "style_detail", detail_steps, start, FULL_SIZE if detail_steps else HEAD_SIZE)


def make_targets(
    examples: PortraitFolder | FrameFilter, people: GeneratedPeople, cache: Cache, others: InvertedPeople | None = None
) -> tuple[PortraitFolder, FrameFilter]:
    """Return the people, or else the ``others``, in the style of the examples, and its frame filter. It is cached."""
    styled = people if others is None else others

    def make(folder: Path) -> dict[str, Any]:
        photos = [people[number] for number in range(min(len(people), REFERENCE_PEOPLE)) if not blinks(number)]
        # Drop the quarter that shows the most glasses, so that the mean photo has no rims.
        photos = sorted(photos, key=lambda photo: photo.masks.glasses.sum())[: max(3 * len(photos) // 4, 1)]
        if isinstance(examples, FrameFilter):
            frame_filter, atlases = examples, None
        else:
            frame_filter = fit_frame_filter(examples, photos)
            filtered = [_with_image(photo, apply_filter(photo.image, frame_filter)) for photo in photos]
            atlases = sharp_atlas(examples), mean_atlas(filtered)
        for number, person in enumerate(track(styled, "transferring the style", len(styled))):
            target = _with_image(person, apply_filter(person.image, frame_filter))
            if atlases:
                is_blinking = blinks(number) if others is None else others.frames[number].blinks
                image = transfer_style(target, *atlases, is_blinking)
                change = abs(resized_square(to_log(image) - to_log(target.image), MASK_PX)).max(2)
                added = ramp(blur(change, 1.5), ADDED_RAMP) * (1 - resized_square(person.masks.face, MASK_PX)[..., 0])
                target = replace(_with_image(person, image), added=added)
            target.save(folder, number)
        return asdict(frame_filter)

    depends = {"examples": examples, "people": people, "others": others and [others, others.frames]}
    folder = cache.get("style_targets", depends, make)
    return PortraitFolder(folder), FrameFilter(**cache.info(folder))


def make_inverted_targets(
    examples: PortraitFolder | FrameFilter, people: GeneratedPeople, clips: Sequence[InvertedClip], context: Context
) -> InvertedPeople:
    """Return frames of the clips in the style of the examples."""
    inverted = render_inverted(clips, context)
    return InvertedPeople(make_targets(examples, people, context.cache, inverted)[0].folder, inverted.frames)


def _with_image(portrait: AlignedPortrait, image: np.ndarray) -> AlignedPortrait:
    return replace(portrait, pixels=np.rint(255 * image).astype(np.uint8))


def _save_preview(path: Path, examples: PortraitFolder, people: GeneratedPeople, generator: NoisyGenerator) -> None:
    """Write a sheet with three rows: aligned examples, generated people, and the same as the style renders them."""
    numbers = range(min(len(people), PREVIEW_COLUMNS))
    styled = []
    for number in numbers:
        generator.select(number)
        styled.append(generator.render(people.codes[[number]]))
    shown = [examples[index].pixels for index in evenly_spaced(len(examples), len(numbers))]
    rows = shown, [people[number].pixels for number in numbers], styled
    save_sheet(path, [[Image.fromarray(resized_square(image, PREVIEW_PX)) for image in row] for row in rows])
