"""An import hook that resolves the modules, functions and classes of :mod:`~tempcons.settings.old_names`."""

import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.abc import Loader
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from importlib.util import spec_from_file_location
from types import CodeType, ModuleType
from typing import Any

from tempcons.settings.folders import PACKAGE
from tempcons.settings.old_names import MODULES, MOVED, RENAMED, SUCCESSORS


class _Alias(Loader):
    """A loader that makes an old name in ``MOVED`` an alias of the current module."""

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = import_module(f"tempcons.{MOVED[module.__name__.removeprefix('tempcons.')]}")

    def get_code(self, name: str) -> CodeType:
        """Return the code that ``python -m`` runs: the ``main`` of the current module."""
        return compile(f"from tempcons.{MOVED[name.removeprefix('tempcons.')]} import main; main()", name, "exec")


class _WithOldNames(SourceFileLoader):
    """A loader that lets a module of ``RENAMED`` resolve its old names through a module-level ``__getattr__``."""

    def exec_module(self, module: ModuleType) -> None:
        renamed = RENAMED[self.name.removeprefix("tempcons.")]

        def resolve(name: str) -> Any:
            if name not in renamed:
                raise AttributeError(f"module {self.name!r} has no attribute {name!r}", name=name, obj=module)
            other_module, _, current = renamed[name].rpartition(".")
            return getattr(import_module(f"tempcons.{other_module}") if other_module else module, current)

        super().exec_module(module)
        vars(module)["__getattr__"] = resolve


def find_spec(name: str, path: Sequence[str] | None = None, target: object = None) -> ModuleSpec | None:
    """Find a module that is in one of the tables. tempcons/__init__.py adds this module to ``sys.meta_path``."""
    package, _, module = name.partition(".")
    if package != "tempcons":
        return None
    if name in SUCCESSORS:
        raise ModuleNotFoundError(f"{name} was replaced by {SUCCESSORS[name]}", name=name)
    if module in MOVED:
        return ModuleSpec(name, _Alias())
    if module in RENAMED:
        spec = PathFinder.find_spec(name, path)
        if spec is not None and isinstance(spec.loader, SourceFileLoader):
            spec.loader = _WithOldNames(name, spec.loader.path)
        return spec
    return spec_from_file_location(name, PACKAGE / "old_api" / MODULES[module]) if module in MODULES else None
