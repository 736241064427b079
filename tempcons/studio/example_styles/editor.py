"""The editor of ``edit=examples``. It can be imported without PyTorch."""

import logging
import math
import shutil
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from tempcons.base.settings.typed import Count, PositiveCount
from tempcons.editing.editor import Editor
from tempcons.editing.editors import Style
from tempcons.errors import ConfigError
from tempcons.faces.detection import WEIGHTS as FACE_DETECTOR

if TYPE_CHECKING:
    from tempcons.editing.inversion.latents import Latents
    from tempcons.faces.geometry import Geometry
    from tempcons.networks.context import Context
from tempcons.base.runtime.run_files import final_folder

log = logging.getLogger(__name__)

CLIP_STEP_FRACTION = 0.3  # the default of ``clip_steps``, as a fraction of ``steps``


@dataclass(frozen=True, kw_only=True)
class ExampleStyle(Style):
    """A style that is learned from portraits. The run's folder gets its file, which ``file`` takes on other clips."""

    examples: str | None = None  # the folder of the portraits
    steps: PositiveCount = 400
    clip_steps: Count | None = None  # further training steps on the clip's own frames; None: in proportion to ``steps``

    def __post_init__(self) -> None:
        super().__post_init__()
        if (self.examples is None) == (self.file is None):
            hint = "set either edit.examples=FOLDER to learn a style, or edit.file=PATH to use a learned one"
            raise ConfigError("edit", f"edit.examples = {self.examples}, edit.file = {self.file}", hint)

    def downloads(self) -> list[str]:
        return [FACE_DETECTOR] if self.examples else []

    def prepare(self, context: Context, folder: Path | None = None) -> Editor:
        from tempcons.editing.styles.generated import count_people
        from tempcons.studio.example_styles.learn import learn_style
        from tempcons.studio.example_styles.target_preview import TARGETS_FILE

        if self.examples is None:
            return super().prepare(context, folder)
        targets = None if folder is None else folder / TARGETS_FILE
        learned = learn_style(Path(self.examples).expanduser(), self.steps, context, target_preview=targets)
        steps = math.ceil(CLIP_STEP_FRACTION * self.steps) if self.clip_steps is None else self.clip_steps
        file = _deliver(learned, folder, is_final=not steps)
        faces = count_people(self.steps)
        return LearnedStyle(file=file, examples=self.examples, steps=steps, faces=faces)


@dataclass(frozen=True, kw_only=True)
class LearnedStyle(Style):
    """A style file and the examples that it was learned from, with which it is trained on each clip's frames too."""

    examples: str
    steps: int
    faces: int  # the number of generated people in the first training, whose targets are in the cache

    def adapt(self, latents: Latents, geometry: Geometry, context: Context, folder: Path | None = None) -> Editor:
        from tempcons.editing.styles.file import read_style
        from tempcons.editing.styles.inverted import InvertedClip
        from tempcons.faces.openings import closed_eyes, lid_gaps
        from tempcons.studio.example_styles.learn import learn_style

        if not self.steps:
            return Style(file=self.file)
        start = read_style(self.find_weights()[0], context.family.name)
        clips = [InvertedClip(latents, closed_eyes(lid_gaps(geometry.points)))]
        learned = learn_style(Path(self.examples).expanduser(), self.steps, context, self.faces, start, clips=clips)
        return Style(file=_deliver(learned, folder, is_final=True))


def _deliver(learned: Path, folder: Path | None, is_final: bool) -> str:
    """Copy a learned style and its preview to a run's folder, and return the path of the original."""
    from tempcons.studio.example_styles.learn import PREVIEW_FILE, STYLE_FILE

    if folder is not None:
        shutil.copy(learned / STYLE_FILE, folder)
        shutil.copy(learned / PREVIEW_FILE, folder)
        if is_final:
            style = final_folder(folder) / STYLE_FILE
            log.info("style: see %s; for other clips, set edit=examples edit.file=%s", learned / PREVIEW_FILE, style)
    return str(learned / STYLE_FILE)
