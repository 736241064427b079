"""Components: settings that name a class with ``_target_``, and its arguments.

A target is code. Only the user's command line and config files may name one, and a saved run only with consent
(:mod:`tempcons.run.sweep.saved_code`).
"""

from __future__ import annotations

import dataclasses
import inspect
import re
import traceback
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from importlib import import_module
from typing import Any, TypeVar

from tempcons.base.settings.typed import build_dataclass, settings_of
from tempcons.errors import ConfigError, TempconsError, near_names

TARGET, PARTIAL = "_target_", "_partial_"
RESERVED = (TARGET, PARTIAL, "_convert_")  # Hydra's keys; arguments are always converted to plain values
ORIGIN = "_component"  # the attribute in which an instance remembers the component that it was built from

Instance = TypeVar("Instance")


@dataclasses.dataclass(frozen=True)
class Component:
    """A class, or a function that returns an instance, with its arguments. It is imported when it is first needed.

    Each method raises a ConfigError that names the setting if the target or an argument is wrong.
    """

    values: dict[str, Any] = dataclasses.field(hash=False)  # ``_target_`` and the arguments, as plain values
    where: str = dataclasses.field(default="", compare=False)  # the dotted name of the setting, for messages

    @classmethod
    def from_setting(cls, values: Any, where: str) -> Component:
        """Wrap the value of a setting, which must have a ``_target_``."""
        if not is_component(values) or not isinstance(values[TARGET], str):
            raise ConfigError("config", f"{where} names no class", f"set {where}.{TARGET}=MODULE.CLASS")
        return cls(values, where)

    @property
    def target(self) -> str:
        """The dotted name of the class. Lightning is published under two names, whose classes don't mix."""
        return re.sub(r"^lightning\.pytorch\.", "pytorch_lightning.", self.values[TARGET])

    def locate(self) -> Callable[..., Any]:
        """Import the target."""
        setting = f"{self.where}.{TARGET} = {self.target}"
        try:
            located = _import(self.target)
        except (ModuleNotFoundError, AttributeError) as error:
            hint = "write MODULE.CLASS, with a module that is installed, in the working directory, or in --config-dir"
            if isinstance(error, AttributeError) and inspect.ismodule(error.obj):
                classes = [name for name, value in vars(error.obj).items() if inspect.isclass(value)]
                hint = near_names(str(error.name), classes) if classes else hint
            raise ConfigError("config", f"{setting}: {error}", hint) from error
        except Exception as error:
            raise ConfigError("config", f"{setting} can't be imported: {_describe(error)}", "correct it") from error
        if not callable(located):
            raise ConfigError("config", f"{setting} is not a class", "write MODULE.CLASS")
        return located

    def parameters(self) -> list[str]:
        """Return the names of the arguments that the target declares."""
        target = self.locate()
        if dataclasses.is_dataclass(target):
            return list(settings_of(target))
        return [name for name, parameter in _parameters(target).items() if parameter.kind in _NAMED]

    def check(self, interface: Any = object, **offered: Any) -> dict[str, Any]:
        """Check the target's base class and the names of its arguments without calling it, and return the arguments.

        Args:
            offered: values for arguments that the target declares, and that the settings leave out or set to null.
        """
        target, declared = self.locate(), self.parameters()
        if inspect.isclass(target) and not issubclass(target, interface):
            raise self._wrong_type(interface)
        given = {name: value for name, value in self.values.items() if name not in RESERVED}
        given = {name: value for name, value in given.items() if value is not None or name in declared}
        given |= {name: value for name, value in offered.items() if name in declared and given.get(name) is None}
        parameters = _parameters(target).values()
        if not any(parameter.kind is parameter.VAR_KEYWORD for parameter in parameters):
            for name in given.keys() - set(declared):
                hint = near_names(str(name), declared) if declared else f"{self.target} has none"
                raise ConfigError("config", f"no setting {self.where}.{name}", hint)
        for name in (p.name for p in parameters if p.default is p.empty and p.kind in _NAMED):
            if name not in given and not self.values.get(PARTIAL):
                raise ConfigError("config", f"{self.where}.{name} is not set", f"{self.target} needs it")
        for name, value in given.items():
            if is_component(value):
                Component.from_setting(value, f"{self.where}.{name}").check()
        return given

    def build(self, interface: type[Instance] | Any = object, **offered: Any) -> Instance:
        """Call the target, after building the arguments that are components themselves; see :meth:`check`."""
        target, arguments = self.locate(), self.check(interface, **offered)
        for name in arguments.keys() & self.values.keys():
            arguments[name] = _built(arguments[name], f"{self.where}.{name}")
        if self.values.get(PARTIAL):
            target, arguments = partial(partial, target, **arguments), {}
        try:
            is_typed = isinstance(target, type) and dataclasses.is_dataclass(target)
            instance = build_dataclass(target, arguments, self.where) if is_typed else target(**arguments)  # type: ignore[arg-type]
        except TempconsError:
            raise
        except Exception as error:
            finding = f"{self.where}: {self.target} can't be created: {_describe(error)}"
            raise ConfigError("config", finding, "check its arguments") from error
        if not isinstance(instance, interface):
            raise self._wrong_type(interface)
        if hasattr(instance, "__dict__") and not dataclasses.is_dataclass(instance):
            vars(instance)[ORIGIN] = self
        return instance

    def _wrong_type(self, interface: type) -> ConfigError:
        finding = f"{self.where}.{TARGET} = {self.target} is no {interface.__name__}"
        module = "tempcons" if interface.__module__.startswith("tempcons.") else interface.__module__
        return ConfigError("config", finding, f"derive it from {module}.{interface.__name__}")


_NAMED = (inspect.Parameter.POSITIONAL_OR_KEYWORD, inspect.Parameter.KEYWORD_ONLY)


def is_component(value: Any) -> bool:
    """Return whether the value of a setting names a class."""
    return isinstance(value, Mapping) and TARGET in value


def components_in(values: Any, where: str = "") -> Iterator[Component]:
    """Yield all components in nested plain values."""
    if is_component(values) and isinstance(values[TARGET], str):
        yield Component(dict(values), where)
    items = values.items() if isinstance(values, Mapping) else enumerate(values) if isinstance(values, list) else ()
    for name, value in items:
        yield from components_in(value, f"{where}.{name}".lstrip("."))


def _built(value: Any, where: str) -> Any:
    if isinstance(value, list):
        return [_built(item, f"{where}[{index}]") for index, item in enumerate(value)]
    return Component.from_setting(value, where).build() if is_component(value) else value


def _import(name: str) -> Any:
    parent, _, attribute = name.rpartition(".")
    try:
        return import_module(name) if not parent else getattr(import_module(parent), attribute)
    except ModuleNotFoundError as error:
        if "." not in parent or error.name != parent:
            raise
        return getattr(_import(parent), attribute)  # a method of a class


def _parameters(target: Callable[..., Any]) -> Mapping[str, inspect.Parameter]:
    """Return a target's parameters. The constructor of ``nn.Module`` takes none, despite its signature."""
    if getattr(getattr(target, "__init__", None), "__qualname__", "") == "Module.__init__":
        return {}
    return inspect.signature(target).parameters


def _describe(error: Exception) -> str:
    """Describe an exception in one line, with the place where it was raised."""
    frame = traceback.extract_tb(error.__traceback__)[-1]
    place = (
        "" if frame.filename == __file__ or isinstance(error, SyntaxError) else f" ({frame.filename}:{frame.lineno})"
    )
    return f"{type(error).__name__}: {' '.join(str(error).split())}{place}"
