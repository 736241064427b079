"""Components: settings that name a class with ``_target_``, and its arguments.

A target is code. Only the user's command line and config files may name one, and a saved run only with consent
(:mod:`tempcons.run.saved.foreign_code`).
"""

import dataclasses
import inspect
import re
import traceback
from annotationlib import Format
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import Any

from tempcons.base.settings.typed import convert_value, settings_of, typed_arguments
from tempcons.errors import ConfigError, TempconsError, near_names

TARGET, PARTIAL, ARGS, RECURSIVE = "_target_", "_partial_", "_args_", "_recursive_"
RESERVED = (TARGET, PARTIAL, ARGS, RECURSIVE, "_convert_")  # Hydra's keys; arguments are always plain values
ORIGIN = "_component"  # the attribute in which an instance remembers the component that it was built from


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

    @property
    def _written(self) -> dict[str, Any]:
        """The arguments that the settings give a value, with the positional ones as a list under ``ARGS``."""
        named = {name: value for name, value in self.values.items() if name not in RESERVED and value is not None}
        return named | {ARGS: convert_value(list[Any], self.values.get(ARGS, []), f"{self.where}.{ARGS}")}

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

    def is_subclass(self, base: type) -> bool:
        """Return whether the target is a class that derives from ``base``."""
        return isinstance(target := self.locate(), type) and issubclass(target, base)

    def parameters(self) -> list[str]:
        """Return the names of the arguments that the target declares."""
        target = self.locate()
        if dataclasses.is_dataclass(target):
            return list(settings_of(target))
        return [name for name, parameter in _parameters(target).items() if parameter.kind in _NAMED]

    def arguments_not_inherited(self, replaced: Component) -> set[str]:
        """Return the arguments of a component that this one replaces, or none if this is that class or a subclass."""
        try:
            new = self.locate()
            old = replaced.locate()
        except ConfigError:  # the new target is reported when it is checked, and the old one needn't exist
            return set()
        is_derived = new is old or (inspect.isclass(new) and old in new.__mro__)
        return set() if is_derived else {ARGS, *replaced.parameters()}

    def check(self, interface: Any = object, **defaults: Any) -> dict[str, Any]:
        """Check the target's base class and the names of its arguments without calling it. Return the named arguments.

        Args:
            defaults: values for arguments that the target declares, and that the settings leave out or set to null.
                They are passed as they are, even if they contain a ``_target_``.
        """
        target = self.locate()
        declared = self.parameters()
        if inspect.isclass(target) and not issubclass(target, interface):
            raise self._wrong_type(interface)
        parameters = list(_parameters(target).values())
        named = {name: value for name, value in self.values.items() if name in declared} | self._written
        by_position = [p.name for p in parameters[: len(named.pop(ARGS))] if p.kind is not p.KEYWORD_ONLY]
        unset = [name for name in declared if named.get(name) is None and name not in by_position]
        named |= {name: defaults[name] for name in unset if name in defaults}
        if not any(parameter.kind is parameter.VAR_KEYWORD for parameter in parameters):
            for name in named:
                if name not in declared:
                    hint = near_names(str(name), declared) if declared else f"{self.target} has none"
                    raise ConfigError("config", f"no setting {self.where}.{name}", hint)
        for name in (p.name for p in parameters if p.default is p.empty and p.kind in _NAMED):
            if name not in (*named, *by_position) and not self.values.get(PARTIAL):
                raise ConfigError("config", f"{self.where}.{name} is not set", f"{self.target} needs it")
        self._map_nested(Component.check, self._written, self.where)
        return named

    def build[Instance](self, interface: type[Instance] | Any = object, **defaults: Any) -> Instance:
        """Create the instance with ``hydra.utils.instantiate``, after the checks of :meth:`check`.

        Hydra gets one component at a time, innermost first, so that each has its own errors and its own cache key.
        """
        from hydra.utils import instantiate  # the tools import this module, and start without Hydra

        target = self.locate()
        arguments = self.check(interface, **defaults)
        arguments |= self._map_nested(Component.build, self._written, self.where)
        positional = arguments.pop(ARGS)
        is_partial = self.values.get(PARTIAL)
        try:
            if isinstance(target, type) and dataclasses.is_dataclass(target) and not (is_partial or positional):
                arguments = typed_arguments(target, arguments, self.where)
            # The arguments are passed afterwards, because Hydra would read a "${" in a user's text as an
            # interpolation, and would turn an instance of a dataclass into a dictionary.
            create = partial(instantiate({TARGET: self.target, PARTIAL: True}), *positional, **arguments)
            instance: Any = create if is_partial else create()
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

    def _map_nested(self, action: Callable[[Component], Any], value: Any, where: str) -> Any:
        """Replace each outermost component within a value by an action's result, unless ``_recursive_`` is false."""
        if is_component(value):
            return action(Component.from_setting(value, where)) if self.values.get(RECURSIVE, True) else value
        if isinstance(value, dict):
            return {name: self._map_nested(action, item, f"{where}.{name}") for name, item in value.items()}
        if isinstance(value, list):
            return [self._map_nested(action, item, f"{where}[{index}]") for index, item in enumerate(value)]
        return value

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
    with_constructor = [kind for kind in getattr(target, "__mro__", ()) if "__init__" in vars(kind)]
    if with_constructor and with_constructor[0].__module__ == "torch.nn.modules.module":
        return {}
    try:  # a user's annotations may name what is imported for the type checker only
        return inspect.signature(target, annotation_format=Format.FORWARDREF).parameters
    except ValueError:  # a class that is written in C, such as dict; it checks its arguments itself
        return inspect.signature(lambda *args, **kwargs: None).parameters


def _describe(error: Exception) -> str:
    """Describe an exception in one line, with the place where it was raised."""
    frame = traceback.extract_tb(error.__traceback__)[-1]
    is_in_caller = frame.filename == __file__ or "hydra" in Path(frame.filename).parts[-3:]
    place = "" if is_in_caller or isinstance(error, SyntaxError) else f" ({frame.filename}:{frame.lineno})"
    return f"{type(error).__name__}: {' '.join(str(error).split())}{place}"
