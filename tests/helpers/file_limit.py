"""A low limit on open files, as ``ulimit -n`` sets it for a process and its children."""

from collections.abc import Iterator
from contextlib import contextmanager

import pytest


@contextmanager
def few_open_files(limit: int = 256) -> Iterator[None]:
    resource = pytest.importorskip("resource", reason="Windows has no such limit")
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, hard))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
