"""Stages of a stream of frames that run side by side, each in a thread; none of this needs PyTorch."""

from collections import deque
from collections.abc import Generator, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from threading import Lock
from typing import TypeVar

import cv2

Item = TypeVar("Item")

_lock, _opencv_threads = Lock(), list[int]()  # as each open context found them


def prefetch(items: Iterable[Item], depth: int = 3) -> Generator[Item, None, None]:
    """The same items, none of them None; another thread keeps up to ``depth`` of them ready."""
    source, thread = iter(items), ThreadPoolExecutor(1)
    try:
        coming = deque(thread.submit(next, source, None) for _ in range(depth))
        while (item := coming.popleft().result()) is not None:
            coming.append(thread.submit(next, source, None))
            yield item
    finally:
        thread.shutdown(cancel_futures=True)


@contextmanager
def opencv_in_one_thread() -> Iterator[None]:
    """OpenCV works in the calling thread alone, until the last of these contexts ends, in whichever thread."""
    with _lock:
        _opencv_threads.append(cv2.getNumThreads())
        if len(_opencv_threads) == 1:
            cv2.setNumThreads(1)
    try:
        yield
    finally:
        with _lock:
            before = _opencv_threads.pop()
            if not _opencv_threads:
                cv2.setNumThreads(before)
