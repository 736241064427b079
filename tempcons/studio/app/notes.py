"""Warnings of edits, which the page shows at their tiles, and of exports, which it shows with their result."""

import logging
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from tempcons.studio.app.messages import describe_warning


@contextmanager
def forward_warnings(receive: Callable[[str], object], all_threads: bool = False) -> Iterator[None]:
    """Call a function with each warning that the package logs in this thread, in the words of the page."""

    class Forwarder(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            if text := describe_warning(record.getMessage()):
                receive(text)

    logger = logging.getLogger("tempcons")
    handler = Forwarder(logging.WARNING)
    thread = threading.get_ident()
    handler.addFilter(lambda record: all_threads or record.thread == thread)
    logger.addHandler(handler)
    try:
        yield
    finally:
        logger.removeHandler(handler)
