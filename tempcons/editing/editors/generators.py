"""Editors that change the generator."""

from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

from tempcons.base.settings.typed import Count, NonNegative
from tempcons.editing.editor import Edit, Editor
from tempcons.editing.editor_settings import STYLE_CLIP, FileEditor, TextEditor, TrainedEditor
from tempcons.errors import ConfigError, WeightsError
from tempcons.networks.weights import registry

if TYPE_CHECKING:
    from tempcons.networks.context import Context
    from tempcons.networks.family import Family


@dataclass(frozen=True, kw_only=True)
class StyleSpaceDirection(FileEditor):
    """A direction in style space. It moves the styles of all frames alike."""

    def load(self, family: Family, strength: float) -> Edit:
        from tempcons.editing.directions import shift_styles
        from tempcons.networks.weights.load import load_tensor

        path, files = self.find_weights()
        direction = load_tensor(path)
        return Edit(lambda codes, generator: (codes, shift_styles(generator, direction, strength)), files)


@dataclass(frozen=True, kw_only=True)
class GlobalDirection(FileEditor, TextEditor):
    """StyleCLIP's global direction between two prompts. The weights hold the relevance of each style channel."""

    threshold: NonNegative = 0.1  # style channels that are less relevant to the prompt are left unchanged

    def __post_init__(self) -> None:
        FileEditor.__post_init__(self)
        TextEditor.__post_init__(self)

    def downloads(self) -> list[str]:
        from tempcons.networks.clip import require_package

        require_package()
        return [*super().downloads(), STYLE_CLIP]

    def load(self, family: Family, strength: float) -> Edit:
        from tempcons.editing.directions import global_direction, shift_styles, style_std
        from tempcons.networks.weights.load import load_clip, load_tensor

        path, files = self.find_weights()
        relevance = load_tensor(path)
        clip = load_clip(registry.require_file(STYLE_CLIP))
        text = clip.text(self.target) - clip.text(self.source)
        std = style_std(family.generator)
        if relevance.shape != (len(std), len(text)):
            finding = f"{path} has shape {tuple(relevance.shape)}"
            raise WeightsError("edit", finding, f"give an array of shape {(len(std), len(text))}")
        direction = global_direction(relevance, text, self.threshold, std)
        files = [*files, registry.record(STYLE_CLIP)]
        return Edit(lambda codes, generator: (codes, shift_styles(generator, direction, strength)), files)


@dataclass(frozen=True, kw_only=True)
class Style(FileEditor):
    """A style file: differences that are added to the weights of the clip's generator."""

    domain = "out"

    def prepare(self, context: Context, folder: Path | None = None) -> Editor:
        self.load(context.family, 1.0)  # a wrong file is reported before the clip is inverted
        return self

    def load(self, family: Family, strength: float) -> Edit:
        from tempcons.editing.adaptation import style_edit
        from tempcons.editing.styles.file import decode_style, read_style
        from tempcons.networks.weights.assets import load_asset

        if not self.is_bundled:
            return style_edit(read_style(self.find_weights()[0], family.name), strength)
        return style_edit(decode_style(load_asset(self.weights, "generator_difference"), family.name), strength)


@dataclass(frozen=True, kw_only=True)
class TextStyle(TrainedEditor):
    """A style that is trained with StyleGAN-NADA's objective."""

    domain = "out"
    first_layer: Count = 0  # only the layers from this row of W+ on are trained; earlier rows define the person's shape
    video_steps: Count = 0  # further steps on people who speak and blink; only for the default generator

    def prepare(self, context: Context, folder: Path | None = None) -> TextStyle:
        from tempcons.editing.styles.from_text import train_for_video
        from tempcons.editing.styles.generated import has_two_outputs
        from tempcons.editing.text import GeneratorTraining, train_towards_text

        if self.video_steps and not has_two_outputs(context.family.stylegan("training towards a text")):
            raise ConfigError("edit", "edit.video_steps needs the default generator", "set it to 0")
        trained = train_towards_text(self, GeneratorTraining, context, first_layer=self.first_layer)
        if self.video_steps:
            trained = train_for_video(replace(self, trained=trained), self.video_steps, context)
        return replace(self, trained=trained)

    def load(self, family: Family, strength: float) -> Edit:
        from tempcons.editing.adaptation import style_edit
        from tempcons.editing.styles.file import decode_style

        return style_edit(decode_style(self.trained, family.name), strength)


@dataclass(frozen=True, kw_only=True)
class AdaptedGenerator(FileEditor):
    """A whole fine-tuned StyleGAN2, such as StyleGAN-NADA's, in place of the clip's generator; or a style file."""

    domain = "out"

    def load(self, family: Family, strength: float) -> Edit:
        from tempcons.editing.adaptation import blend_generators
        from tempcons.networks.weights.arrays import holds_style
        from tempcons.networks.weights.load import check_code_shape, load_generator

        if self.file and holds_style(Path(self.file)):
            return Style(file=self.file).load(family, strength)
        path, files = self.find_weights()
        adapted = load_generator(path, family.size).generator.requires_grad_(False)
        check_code_shape(adapted, family.generator, path)
        return Edit(lambda codes, generator: (codes, blend_generators(family.generator, adapted, strength)), files)
