"""An import hook that resolves the paths in :mod:`.old_paths`, each with a DeprecationWarning."""

import sys
import warnings
from collections.abc import Sequence
from importlib import import_module, util
from importlib.abc import Loader
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any

from tempcons.compat.old_paths import ADAPTED, COMMANDS, MODULES, PACKAGES, RENAMED, SUCCESSORS

PREFIX = "tempcons."


def current_module(name: str) -> str | None:
    """Return the current name of a module that has moved, or None. Both names omit the prefix "tempcons."."""
    if name in MODULES:
        return MODULES[name]
    if name in PACKAGES:
        return PACKAGES[name]
    parent, _, child = name.rpartition(".")
    current = parent and current_module(parent)
    return f"{current}.{child}" if current else None


def _warn(old: str, new: str) -> None:
    """Warn at the line of the code that asked for the old name."""
    warnings.warn(f"{PREFIX}{old} is {PREFIX}{new} now", DeprecationWarning, stacklevel=3)


class _Alias(Loader):
    """Makes an old name an alias of the current module."""

    def __init__(self, old: str, new: str) -> None:
        self.old = old
        self.new = new

    def exec_module(self, module: ModuleType) -> None:
        _warn(self.old, self.new)
        sys.modules[module.__name__] = import_module(PREFIX + self.new)

    def get_code(self, name: str) -> CodeType | None:
        """Return the code that ``python -m`` runs, if the module was a command."""
        if (command := COMMANDS.get(self.old.removesuffix(".__main__"))) is None:
            return None
        warnings.warn(f"python -m {name} is python -m tempcons {command} now", DeprecationWarning, stacklevel=1)
        source = f"import sys; from tempcons.__main__ import main; sys.argv[1:1] = [{command!r}]; main()"
        return compile(source, name, "exec")


class _Adapted(SourceFileLoader):
    """Loads a file of this folder under the name of a module whose functions took other arguments."""

    old: str

    def exec_module(self, module: ModuleType) -> None:
        _warn(self.old, ADAPTED[self.old][1])
        super().exec_module(module)


class _WithOldNames(SourceFileLoader):
    """Lets a module resolve the old names of its functions and classes, through a module-level ``__getattr__``."""

    def exec_module(self, module: ModuleType) -> None:
        own = self.name.removeprefix(PREFIX)

        def resolve(name: str) -> Any:
            if name not in RENAMED[own]:
                raise AttributeError(f"module {self.name!r} has no attribute {name!r}", name=name, obj=module)
            other, _, current = RENAMED[own][name].rpartition(".")
            _warn(f"{own}.{name}", f"{other or own}.{current}")
            return getattr(import_module(PREFIX + (other or own)), current)

        super().exec_module(module)
        vars(module)["__getattr__"] = resolve


def find_spec(name: str, path: Sequence[str] | None = None, target: object = None) -> ModuleSpec | None:
    """Find a module that is in one of the tables. tempcons/__init__.py adds this module to ``sys.meta_path``."""
    if not name.startswith(PREFIX):
        return None
    module = _as_released(name.removeprefix(PREFIX))
    if module in SUCCESSORS:
        raise ModuleNotFoundError(f"{name} was replaced by {PREFIX}{SUCCESSORS[module]}", name=name)
    if module in ADAPTED:
        loader = _Adapted(name, str(Path(__file__).with_name(ADAPTED[module][0])))
        loader.old = module
        return util.spec_from_file_location(name, loader.path, loader=loader)
    if module.removesuffix(".__main__") in COMMANDS and module.endswith(".__main__"):
        return _alias_spec(name, module, "__main__")
    if current := current_module(module):
        return _alias_spec(name, module, current)
    spec = PathFinder.find_spec(name, path) if module in RENAMED else None
    if spec is not None and isinstance(spec.loader, SourceFileLoader):
        spec.loader = _WithOldNames(name, spec.loader.path)
    return spec


def _alias_spec(name: str, old: str, new: str) -> ModuleSpec | None:
    """Describe an alias, if the current module exists. ``python -m`` puts the origin into ``sys.argv[0]``."""
    current = util.find_spec(PREFIX + new)
    return current and ModuleSpec(name, _Alias(old, new), origin=current.origin)


def _as_released(name: str) -> str:
    """Undo what Python does for ``from OLD_PACKAGE import MODULE``: it asks for the module in the current package."""
    parent, _, child = name.rpartition(".")
    released = (f"{old}.{child}" for old, new in PACKAGES.items() if new == parent)
    return next((path for path in (name, *released) if path in MODULES or path in ADAPTED), name)
