"""A process that does the server's work of one kind, and keeps its state between calls.

Threads won't do: tracking, painting and the generator each hold the GIL for much of their time.
"""

import asyncio
import os
import signal
from collections.abc import Callable
from concurrent.futures import BrokenExecutor, ProcessPoolExecutor
from multiprocessing import get_context, parent_process
from threading import Thread

import cv2

from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.errors import TempconsError


class HelperProcess:
    """Starts with the first call, and again after it has died.

    Args:
        name: for error messages.
        niceness: how far its priority is below the server's.
    """

    def __init__(self, name: str, niceness: int) -> None:
        self._name = name
        self._niceness = niceness
        self._executor = self._new_executor()

    async def __call__[Result](self, function: Callable[..., Result], *arguments: object) -> Result:
        """Call a module-level function in the process, after the earlier calls."""
        executor = self._executor
        try:
            return await asyncio.get_running_loop().run_in_executor(executor, function, *arguments)
        except BrokenExecutor as error:
            if executor is self._executor:
                self._executor = self._new_executor()
            raise TempconsError("page", f"The {self._name} stopped, perhaps for lack of memory", "try again") from error

    def close(self) -> None:
        """End the process, once its running call has returned."""
        self._executor.shutdown(cancel_futures=True)

    def _new_executor(self) -> ProcessPoolExecutor:
        return ProcessPoolExecutor(1, get_context("spawn"), _initialise, (self._niceness,))


def _initialise(niceness: int) -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # on Ctrl-C, the server ends this process
    if hasattr(os, "nice"):
        os.nice(niceness)
    keep_freed_memory()
    cv2.setNumThreads(1)
    Thread(target=_exit_with_parent, daemon=True).start()


def _exit_with_parent() -> None:
    if (parent := parent_process()) is not None:
        parent.join()
        os._exit(1)
