"""A cache for a function that several threads call."""

from collections.abc import Callable, Hashable
from functools import cache, lru_cache, partial
from threading import Lock
from typing import Any, TypeVar

Result = TypeVar("Result")


def shared_cache(function: Callable[..., Result], size: int) -> Callable[..., Result]:
    """Remember a function's most recent ``size`` results.

    Unlike with ``lru_cache``, a thread waits for a result that another thread is computing, and doesn't repeat it.
    """
    table_lock = Lock()

    @lru_cache(size)
    def entry(*arguments: Hashable) -> tuple[Any, Callable[[], Result]]:
        return Lock(), cache(partial(function, *arguments))

    def cached(*arguments: Hashable) -> Result:
        with table_lock:
            lock, result = entry(*arguments)
        with lock:
            return result()

    return cached
