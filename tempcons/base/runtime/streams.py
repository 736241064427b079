"""Run the stages of a frame stream concurrently, each in its own thread. This module doesn't import PyTorch."""

from collections import deque
from collections.abc import Callable, Generator, Hashable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import cache, lru_cache, partial
from threading import Lock
from typing import Any

import cv2

from tempcons.base.runtime.shared_context import shared_context


def prefetch[Item](items: Iterable[Item], depth: int = 3) -> Generator[Item]:
    """Yield the items, while another thread prepares up to ``depth`` of them in advance. No item may be None."""
    source = iter(items)
    thread = ThreadPoolExecutor(1)
    try:
        pending = deque(thread.submit(next, source, None) for _ in range(depth))
        while (item := pending.popleft().result()) is not None:
            pending.append(thread.submit(next, source, None))
            yield item
    finally:
        thread.shutdown(cancel_futures=True)


def in_parallel[Item, Result](
    function: Callable[[Item], Result], items: Iterable[Item], threads: int
) -> Iterator[Result]:
    """Yield a function's results in order, while some threads compute the next ones."""
    with ThreadPoolExecutor(threads) as pool:
        yield from pool.map(function, items, buffersize=threads)


def shared_cache[Result](function: Callable[..., Result], size: int) -> Callable[..., Result]:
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


@shared_context
def opencv_in_one_thread() -> Iterator[None]:
    """Disable OpenCV's thread pool until the last of these contexts, in any thread, has ended."""
    previous = cv2.getNumThreads()
    cv2.setNumThreads(1)
    yield
    cv2.setNumThreads(previous)


def with_lookahead[Item](items: Iterable[Item]) -> Iterator[tuple[Item, Callable[[], Iterator[Item]]]]:
    """Yield each item with a function that peeks at the later ones. Only those that are peeked at are buffered."""
    source = iter(items)
    buffered = deque[Item]()

    def later() -> Iterator[Item]:
        yield from list(buffered)
        for item in source:
            buffered.append(item)
            yield item

    for item in source:
        yield item, later
        while buffered:
            yield buffered.popleft(), later
