"""Style files that the user has loaded. Each becomes an edit in a config folder, which previews and runs search."""

import shutil
from dataclasses import dataclass
from pathlib import Path

import yaml

from tempcons.base.settings.catalogue import Catalogue
from tempcons.errors import InputError
from tempcons.studio.filters.file import SUFFIX


@dataclass(frozen=True)
class OwnStyle:
    """A style file, and the name of its edit."""

    name: str
    file: Path

    def copy_to(self, folder: Path) -> None:
        """Make a config folder offer the edit, with a copy of the file.

        Raises:
            InputError: the folder can't be written to.
        """
        copy = folder.absolute() / f"{self.name}{SUFFIX}"
        option = folder / "edit" / f"{self.name}.yaml"
        settings = Catalogue().listing("edit")["examples"] | {"name": self.name, "file": str(copy)}
        try:
            option.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(self.file, copy)
            option.write_text(yaml.safe_dump(settings, sort_keys=False), encoding="utf-8")
        except OSError as error:
            raise InputError("page", f"Can't write to {folder} ({error.strerror})", "free some space") from error
