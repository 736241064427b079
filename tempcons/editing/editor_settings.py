"""The settings that several editors have: where their weights are, two text prompts, and training towards those."""

from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tempcons.base.settings.typed import NonNegative, Positive, PositiveCount
from tempcons.editing.editor import Editor
from tempcons.errors import ConfigError
from tempcons.networks.training.settings import Schedule
from tempcons.networks.weights import registry

STYLE_CLIP = "clip-vit-b-32"  # StyleCLIP measured the relevance of style channels with this model


@dataclass(frozen=True, kw_only=True)
class FileEditor(Editor):
    """An editor that reads weights."""

    weights: str = ""  # the name of bundled or published weights, or the path of a file
    # The path of the user's own weights. If ``weights`` is set too, the file takes precedence only for a style.
    file: str | None = None

    def __post_init__(self) -> None:
        if self.file is not None and not Path(self.file).is_file():
            raise ConfigError("edit", f"no file {self.file}", "set edit.file to a path")
        if registry.is_path(self.weights):
            registry.find_file(self.weights)

    @property
    def uses_file(self) -> bool:
        """Whether ``file`` is read rather than ``weights``."""
        return not self.weights or (self.file is not None and self.domain == "out")

    @property
    def is_bundled(self) -> bool:
        """Whether the weights that are read come with the package."""
        return not (self.uses_file or self.weights in registry.entries() or registry.is_path(self.weights))

    def downloads(self) -> list[str]:
        return [self.weights] if self.weights in registry.entries() and not self.uses_file else []

    def find_weights(self) -> tuple[Path, list[dict[str, str]]]:
        """Return the path and the manifest record of the download, or of the user's file.

        Raises:
            TempconsError: there is neither.
        """
        if not self.uses_file:
            return registry.find_file(self.weights), [registry.find_record(self.weights, type(self).__name__)]
        if self.file is None:
            raise ConfigError("edit", f"the editor {type(self).__name__} has no weights", "set edit.file to a path")
        return Path(self.file), [registry.own_record(Path(self.file), type(self).__name__)]


@dataclass(frozen=True, kw_only=True)
class TextEditor(Editor):
    """An editor that follows two text prompts, which describe the face before and after the edit."""

    source: str = ""
    target: str = ""

    def __post_init__(self) -> None:
        texts = self.source.strip(), self.target.strip()
        if not all(texts) or texts[0] == texts[1]:
            finding = f"edit.source = {self.source!r}, edit.target = {self.target!r}"
            raise ConfigError("edit", finding, "give two different texts, such as photo and sketch")


@dataclass(frozen=True)
class TextTrainingConfig:
    """Settings for training a generator or a mapper towards a text prompt."""

    steps: PositiveCount
    batch: PositiveCount  # images per step
    lr: Positive
    lambda_direction: NonNegative = 0.0  # directional CLIP loss from ``edit.source`` to ``edit.target`` (StyleGAN-NADA)
    lambda_global: NonNegative = 0.0  # global CLIP loss towards ``edit.target`` (StyleCLIP)
    lambda_l2: NonNegative = 0.0  # mean squared change of the codes; only for a mapper
    schedule: Schedule = "constant"  # how the learning rate changes over the steps
    clip: dict[str, float] = field(default_factory=lambda: {STYLE_CLIP: 1.0})  # loss weight by CLIP name or file

    def __post_init__(self) -> None:
        if not self.clip or not self.lambda_direction + self.lambda_global:
            hint = "set clip, and lambda_direction or lambda_global"
            raise ConfigError("config", "edit.training has no loss", hint)


@dataclass(frozen=True, kw_only=True)
class TrainedEditor(TextEditor):
    """An editor whose ``prepare`` trains a network towards the prompts, once for all clips."""

    training: TextTrainingConfig
    trained: Any = field(default=None, compare=False, repr=False)  # the Asset that ``prepare`` made

    def downloads(self) -> list[str]:
        from tempcons.networks.clip import require_package

        require_package()
        return [name for name in self.training.clip if not registry.is_path(name)]
