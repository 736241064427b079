"""What a run needs of the studio; see :mod:`tempcons.base.settings.extension`. It can be imported without PyTorch."""

import os
from collections.abc import Collection
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from tempcons.compositing.settings import LayerKind, LayerSpec, ReadyLayer
from tempcons.editing.config import EditConfig, Trial
from tempcons.studio.effects.retouch import MAX_STRENGTH, Retouch
from tempcons.studio.effects.table import OWN_FILE_VARIABLE, effect_table
from tempcons.studio.prompts import IMAGE_MODEL_WEIGHTS
from tempcons.studio.prompts.editor import Prompt, check_characters
from tempcons.studio.sentences.parser import Reading, parse_text, retouches_for_prompt
from tempcons.studio.sentences.scope import scope_of

# What a replacement covers and protects if its prompt names only one part of the head.
ONLY_PART: dict[str | None, dict[str, Any]] = {
    "hair": {"protected_region": "face"},
    "ears": {"protected_region": "face"},
    "eyes": {"part": "eyes", "protected_region": "skin_tone"},
    "mouth": {"part": "face", "protected_region": "upper_face"},
}


@dataclass(frozen=True)
class StudioEdit(EditConfig):
    """An edit with retouches or a text prompt. With ``layer: auto``, the words of ``target`` choose its layers."""

    check_result: bool = False  # test on one frame whether ``target`` shows, and adapt the strength
    retouch: list[Retouch] = field(default_factory=list)  # added to the generator's edit, at a positive strength

    @property
    def layer_kind(self) -> LayerKind:
        if self.requested_layer != "auto":
            return super().layer_kind
        return "replacement" if scope_of(self.target).needs_replacement else "surface"

    def layers(self, planned: LayerSpec) -> list[LayerSpec]:
        retouches = list(self.retouch)
        scope = scope_of(self.target)
        if self.layer == "auto" and planned.kind != "replacement":
            planned = replace(planned, surface=scope.confine(self.surface))
        elif self.layer == "auto" and not planned.removes_glasses:
            planned = replace(planned, **ONLY_PART.get(scope.only_part, {}))
            if scope.removes_hair and self.strength > 0:
                planned = replace(planned, protected_region="face_and_ears")
                retouches.append(Retouch("scalp"))
        added = [LayerSpec("ready", ready=self._scaled(retouch)) for retouch in retouches if self.strength > 0]
        return [*added, planned]

    @property
    def stand_ins(self) -> list[ReadyLayer]:
        retouches = retouches_for_prompt(self.target) if self.layer == "auto" and self.strength > 0 else ()
        return [self._scaled(retouch) for retouch in retouches]

    def _scaled(self, retouch: Retouch) -> Retouch:
        return replace(retouch, strength=min(self.strength * retouch.strength, MAX_STRENGTH))

    def check_texts(self) -> None:
        from tempcons.studio.prompts.checks import check_accents

        if isinstance(self.editor, Prompt):
            check_accents(self.source)
            check_accents(self.target)

    def log_texts(self) -> None:
        from tempcons.studio.prompts.checks import log_prompt

        if isinstance(self.editor, Prompt) and not self.stand_ins:
            log_prompt(self)

    @property
    def result_check_weights(self) -> list[str]:
        return [IMAGE_MODEL_WEIGHTS] if self.check_result and self.strength != 0 and not self.stand_ins else []

    def checked(self, trial: Trial) -> EditConfig:
        from tempcons.studio.prompts.checks import check_prompt

        return check_prompt(self, trial)


def read_text(text: str, names: Collection[str]) -> Reading:
    """Like :func:`parse_text`, but raise ConfigError for a prompt that the text model can't read."""
    reading = parse_text(text, names)
    for prompt in (request.edit for request in reading.requests if request.is_prompt):
        check_characters(prompt)
    return reading


def save_layers(*arguments: Any) -> dict[str, Path]:
    """See :func:`~tempcons.studio.filters.file.save_run_filter`, which is slow to import."""
    from tempcons.studio.filters.file import save_run_filter

    return save_run_filter(*arguments)


def own_files() -> list[str | None]:
    """Return the user's file of effects, and the masks of all effects."""
    masks = [pigment.mask for effect in effect_table().effects.values() for pigment in effect.pigments]
    return [os.environ.get(OWN_FILE_VARIABLE), *masks]
