"""Keeps Python's garbage collector away from imported modules, which hold many objects and no garbage."""

import atexit
import gc
import sys
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def uncollected_imports() -> Iterator[None]:
    """Don't collect during these imports, and leave all that exists after them out of later collections."""
    modules = len(sys.modules)
    gc.disable()
    try:
        yield
    finally:
        gc.enable()
        if len(sys.modules) > modules:  # otherwise the garbage of a sweep's earlier jobs would stay
            gc.freeze()
            atexit.register(_prepare_shutdown)


def _prepare_shutdown() -> None:
    """Spare short commands the last garbage collection. PyTorch's extensions would report that as a leak."""
    if "torch" in sys.modules:
        gc.unfreeze()
    else:
        gc.freeze()
