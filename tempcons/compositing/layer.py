"""The interface of all layers: fit to a head, render into a frame, store and load. It needs no generator."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from enum import IntEnum
from typing import Any, ClassVar, NamedTuple, Self

import numpy as np

from tempcons.faces.head import Head
from tempcons.video.buffer import FrameBuffer

Arrays = Mapping[str, np.ndarray]
# The order of layers in a stack, from the bottom. Layers that move the skin come after layers that colour it, so that
# the colour moves too.
Order = IntEnum("Order", "REPLACEMENT SCALP SKIN DYE TEXTURE EYELIDS DISPLACEMENT ACCESSORY")


class Bounds(NamedTuple):
    """The range and shape that a stored array must have. A layer's file is untrusted input."""

    low: Any
    high: Any
    shape: tuple[int, ...] = (1,)

    def read(self, arrays: Arrays, name: str) -> Any:
        """Return an array as float64; raise ValueError if it is out of bounds."""
        values = arrays[name].astype(np.float64)
        if values.shape != self.shape or not ((self.low <= values) & (values <= self.high)).all():
            raise ValueError(f"{name} has a wrong shape, or values out of range")
        return values


STRENGTH = Bounds(1e-6, 100)
COLOUR = Bounds(0, 1, (3,))
FLAG = Bounds(0, 1)


class Layer:
    """One part of an edit. A kind of layer is a frozen dataclass that implements :meth:`render`.

    Example:
        >>> import tempcons
        >>> from dataclasses import dataclass
        >>> @dataclass(frozen=True)
        ... class Shadow(tempcons.Layer):
        ...     strength: float = 0.25
        ...
        ...     def render(self, head, frame, amount=1.0):
        ...         window = tempcons.Viewport.around(head.points, frame.size).slices
        ...         before = frame.read(window)
        ...         frame.write(window, before, (before / (1 + amount * self.strength)).astype("uint8"))
        >>> Shadow().scaled(2)
        Shadow(strength=0.5)
    """

    stored: ClassVar[Mapping[str, Bounds]] = {"strength": STRENGTH}  #: the fields that are stored
    needs_face: ClassVar[bool] = True  #: whether the layer changes only frames that show a face

    @property
    def order(self) -> Order:
        """The layer's place in a stack."""
        return Order.DYE

    def scaled(self, strength: float) -> Layer:
        """Return the same edit, ``strength`` (above 0) times as strong: by default, scale the ``STRENGTH`` fields."""
        fields = {name: strength * getattr(self, name) for name, bounds in self.stored.items() if bounds is STRENGTH}
        return replace(self, **fields)  # type: ignore[type-var]

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Layer:
        """Adapt the layer to a person and a scene, given the unedited first frame of a track."""
        return self

    def needs_refit(self, head: Head) -> bool:
        """Return whether this fitted layer should be fitted again, because a later frame shows more of the head."""
        return False

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Render the fitted layer onto a head in its frame; ``amount`` in [0, 1] fades it."""
        raise NotImplementedError

    def render_background(self, frame_id: int, frame: FrameBuffer, heads: Sequence[Head], amount: float) -> None:
        """Change the whole frame, also one without a face, before any head is rendered."""

    def to_arrays(self) -> Arrays:
        """Return the arrays that represent the layer in a file."""
        return {name: np.atleast_1d(getattr(self, name)).astype(np.float64) for name in self.stored}

    @classmethod
    def from_arrays(cls, arrays: Arrays) -> Self:
        """Invert :meth:`to_arrays`; fields that an older file lacks get their defaults.

        Raises:
            ValueError, TypeError, KeyError: arrays are wrong or missing.
        """
        values = {name: bounds.read(arrays, name) for name, bounds in cls.stored.items() if name in arrays}
        if not values:
            raise ValueError("a layer has no values")
        return cls(**{name: array.item() if array.size == 1 else array for name, array in values.items()})


def in_stack_order(layers: Iterable[Layer]) -> tuple[Layer, ...]:
    """Sort layers from the bottom to the top; layers of equal order keep their sequence."""
    return tuple(sorted(layers, key=lambda layer: layer.order))
