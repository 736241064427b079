"""Contexts that change the state of the whole process, and that several threads may be in at once."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack, _GeneratorContextManager, contextmanager
from functools import wraps
from threading import Lock


def shared_context(generator: Callable[[], Iterator[None]]) -> Callable[[], _GeneratorContextManager[None]]:
    """Like ``contextmanager``, for calls that overlap in several threads: the first enters, and the last one leaves.

    The generator never sees an exception, so the code after its ``yield`` always runs.
    """
    lock = Lock()
    stack = ExitStack()
    users = 0

    @contextmanager
    @wraps(generator)
    def shared() -> Iterator[None]:
        nonlocal users
        with lock:
            if not users:
                stack.enter_context(contextmanager(generator)())
            users += 1
        try:
            yield
        finally:
            with lock:
                users -= 1
                if not users:
                    stack.close()

    return shared
