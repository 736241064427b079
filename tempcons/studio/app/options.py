"""The settings of ``tempcons app``, read without importing PyTorch."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Self

from tempcons.api import setting
from tempcons.base.settings.argument import Argument
from tempcons.run.arguments import compose
from tempcons.studio.filters.settings import SETTINGS, ApplySettings, parse_settings

# Frames without a face are kept, so somebody who looks away still gets a video. W&B is off, because its logs would be
# deleted with the temporary folder.
DEFAULTS = "align.on_missing=keep_original", "logger.wandb=disabled"


@dataclass(frozen=True)
class Options:
    """What the server and its jobs need to know of the command line."""

    arguments: tuple[str, ...]  # the command line's arguments, unchanged
    temporary: Path  # holds uploads, the cache and reports: everything that shows the unedited face
    results: Path
    family: str
    apply: ApplySettings  # the settings that filters share with runs

    @classmethod
    def parse(cls, arguments: Sequence[str], temporary: Path) -> Self:
        """Read settings as ``train.py`` takes them.

        Raises:
            ConfigError: an unknown setting or a wrong value.
        """
        composed = compose(arguments)
        shared = [argument for argument in arguments if Argument.parse(argument).key in SETTINGS]
        results = Path(composed.output.root).expanduser() / "app"
        options = cls(tuple(arguments), temporary, results, composed.family.name, parse_settings(shared))
        options.own_edits.mkdir(parents=True, exist_ok=True)  # Hydra warns of a folder that doesn't exist
        return options

    @property
    def own_edits(self) -> Path:
        """The config folder with the edits of loaded styles."""
        return self.temporary / "conf"

    @property
    def only_face(self) -> str:
        """The ``align.face`` for a file that begins with a single face."""
        return "largest" if self.apply.person.face == "largest" else "auto"

    def run_arguments(self, source: Path) -> list[str]:
        """Return the settings that all runs on a file start from. The user's ``output.cache`` wins over ours."""
        return [
            *DEFAULTS,
            f"--config-dir={self.own_edits}",
            setting("output.cache", self.temporary / "cache"),
            *(argument for argument in self.arguments if not argument.startswith(("align.face=", "align.face_box="))),
            setting("clip.path", source),
            setting("output.root", self.temporary / "runs"),
        ]

    def durations(self, kind: str) -> Path:
        """Return the file that holds how long the stages of a kind of job took on this machine."""
        return self.results / ".durations" / f"{kind}.json"
