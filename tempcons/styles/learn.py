"""Learn a style: examples -> frame filter and atlas -> targets for generated people -> fine-tuned generator."""

from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

import numpy as np
import torch
from PIL import Image
from torch.utils.data import DataLoader, TensorDataset

from tempcons.cache import Cache
from tempcons.compositing.image_ops import blur, ramp, resized
from tempcons.compositing.styles.frame_filter import apply_filter
from tempcons.context import Context
from tempcons.faces.masks.parsing import MASK_PX
from tempcons.frames import evenly_spaced
from tempcons.runtime.progress import track
from tempcons.settings.frame_filter import FrameFilter
from tempcons.styles.atlas import mean_atlas, sharp_atlas, to_log
from tempcons.styles.examples import align_examples
from tempcons.styles.file import Style, save_style
from tempcons.styles.filter_fit import fit_frame_filter
from tempcons.styles.generated import GeneratedPeople, blinks, generate_people
from tempcons.styles.portrait import AlignedPortrait, PortraitFolder
from tempcons.styles.training import StyleTraining
from tempcons.styles.transfer import transfer_style
from tempcons.training.fit import fit

STYLE_FILE, PREVIEW_FILE = "style.safetensors", "style_preview.jpg"
STEPS_PER_PERSON, MIN_PEOPLE = 3, 2
REFERENCE_PEOPLE = 40  # whose mean stands for a photo
ADDED_RAMP = 0.15, 0.4  # change of the logarithms of the colours
EPOCH_STEPS = 50  # between two checkpoints
PREVIEW_COLUMNS, PREVIEW_PX = 6, 320


def learn_style(
    source: Path | FrameFilter, steps: int, context: Context, faces: int | None = None, start: Style | None = None
) -> Path:
    """Learn a style, and return the folder that has ``STYLE_FILE`` and ``PREVIEW_FILE``. It is cached for all clips.

    Args:
        source: a folder of examples; or a frame filter, whose results are then the examples.
        steps: number of training steps.
        faces: number of generated people; None: in proportion to the steps.
        start: a style to go on from.

    Raises:
        InputError: no example has a face.
        KeyboardInterrupt: stopped by the user; the next run resumes from the last checkpoint.
    """
    family, trainer = context.family, context.trainer.alone()
    examples = align_examples(source, context.cache) if isinstance(source, Path) else source
    people = generate_people(max(faces or steps // STEPS_PER_PERSON, MIN_PEOPLE), context)
    targets, frame_filter = make_targets(examples, people, context.cache)

    def make(folder: Path) -> None:
        module = StyleTraining(
            family.stylegan("a style"), people.codes, targets, family.perceptual, steps, context.seed
        )
        if start is not None:
            module.add_differences(start.differences)
        epoch = DataLoader(TensorDataset(torch.arange(min(EPOCH_STEPS, steps))))
        fit(module, epoch, folder, trainer, "learning the style", steps=steps)
        save_style(folder / STYLE_FILE, module.differences(), frame_filter, family.name)
        _save_preview(folder / PREVIEW_FILE, targets if isinstance(examples, FrameFilter) else examples, people, module)

    depends = {"targets": targets.folder.name, "steps": steps, "trainer": trainer.cache_key()}
    return context.cache.get("style", depends | {"start": start and start.record["sha256"]}, make, resumable=True)


def make_targets(
    examples: PortraitFolder | FrameFilter, people: GeneratedPeople, cache: Cache
) -> tuple[PortraitFolder, FrameFilter]:
    """Return the people in the style of the examples, and the style's frame filter. The result is cached."""

    def make(folder: Path) -> dict[str, Any]:
        photos = [people[number] for number in range(min(len(people), REFERENCE_PEOPLE)) if not blinks(number)]
        photos = sorted(photos, key=lambda photo: photo.masks.glasses.sum())[: -(-3 * len(photos) // 4)]  # no rims
        if isinstance(examples, FrameFilter):
            frame_filter, atlases = examples, None
        else:
            frame_filter = fit_frame_filter(examples, photos)
            filtered = [_with_image(photo, apply_filter(photo.image, frame_filter)) for photo in photos]
            atlases = sharp_atlas(examples), mean_atlas(filtered)
        for number, person in enumerate(track(people, "transferring the style", len(people))):
            target = _with_image(person, apply_filter(person.image, frame_filter))
            if atlases:
                image = transfer_style(target, *atlases, blinks(number))
                change = abs(resized(to_log(image) - to_log(target.image), MASK_PX)).max(2)
                added = ramp(blur(change, 1.5), ADDED_RAMP) * (1 - resized(person.masks.face, MASK_PX)[..., 0])
                target = replace(_with_image(person, image), added=added)
            target.save(folder, number)
        return asdict(frame_filter)

    source = asdict(examples) if isinstance(examples, FrameFilter) else examples.folder.name
    folder = cache.get("style_targets", {"examples": source, "people": people.folder.name}, make)
    return PortraitFolder(folder), FrameFilter(**cache.info(folder))


def _with_image(portrait: AlignedPortrait, image: np.ndarray) -> AlignedPortrait:
    return replace(portrait, pixels=np.rint(255 * image).astype(np.uint8))


def _save_preview(path: Path, examples: PortraitFolder, people: GeneratedPeople, module: StyleTraining) -> None:
    """Write a sheet with three rows: aligned examples, generated people, and the same as the style renders them."""
    numbers, styled = range(min(len(people), PREVIEW_COLUMNS)), []
    for number in numbers:
        module.generator.select(number)
        styled.append(module.generator.render(people.codes[[number]]))
    shown = [examples[index].pixels for index in evenly_spaced(len(examples), len(numbers))]
    sheet = Image.new("RGB", (len(numbers) * PREVIEW_PX, 3 * PREVIEW_PX), "white")
    for row, images in enumerate([shown, [people[number].pixels for number in numbers], styled]):
        for column, image in enumerate(images):
            sheet.paste(Image.fromarray(resized(image, PREVIEW_PX)), (column * PREVIEW_PX, row * PREVIEW_PX))
    sheet.save(path, quality=92)
