"""How a command ends: with a one-line error and an exit code, but never because nobody reads its output."""

import errno
import io
import os
import stat
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from errno import EACCES, EDQUOT, EEXIST, ELOOP, ENAMETOOLONG, ENOSPC, ENOTDIR, EPERM, EROFS
from typing import Any

from tempcons.errors import InputError, NotCachedError, TempconsError

INTERRUPT_EXIT_CODE = 130
# The error numbers of an unwritable folder, each with the remedy to suggest besides choosing another folder.
UNWRITABLE = {
    **dict.fromkeys((ENOSPC, EDQUOT), "free some space, or "),
    **dict.fromkeys((EACCES, EPERM), "ask its owner for write permission, or "),
    **dict.fromkeys((EEXIST, ELOOP, ENAMETOOLONG, ENOTDIR, EROFS), ""),
}


@contextmanager
def explain_unwritable() -> Iterator[None]:
    """Turn the OSError of a full disk or a forbidden folder into an InputError with its remedy."""
    try:
        yield
    except OSError as error:
        if error.errno not in UNWRITABLE:
            raise
        remedy = f"{UNWRITABLE[error.errno]}set output.root and output.cache to another folder"
        raise InputError("output", f"{error.strerror} ({error.filename or 'while writing'})", remedy) from error


@contextmanager
def exit_on_error() -> Iterator[None]:
    """Turn errors that users can fix into one message on stderr and exit code 1.

    A dry run ends at the first stage that isn't cached. Ctrl-C exits with 130 and says how to resume. Any other
    exception is a bug and keeps its traceback.
    """
    try:
        with explain_unwritable():
            yield
    except TempconsError as error:
        print(f"error: {error}", file=sys.stderr)
        sys.exit(1)
    except NotCachedError as stage:
        print(f"{stage}: not in the cache; a run would start at this stage")
    except KeyboardInterrupt:
        print("stopped; the same command resumes from here", file=sys.stderr)
        sys.exit(INTERRUPT_EXIT_CODE)


class _Pipe(io.FileIO):
    """The writing end of a pipe. It discards what can no longer be read."""

    def write(self, data: Any) -> int:
        try:
            return super().write(data)
        except OSError as error:
            if error.errno not in (errno.EPIPE, errno.EINVAL):  # the latter on Windows
                raise
            return len(data)


def tolerate_closed_pipes() -> None:
    """Replace the process's stdout and stderr, where they are pipes, by streams that raise no BrokenPipeError."""
    for name, stream in (("stdout", sys.__stdout__), ("stderr", sys.__stderr__)):
        if stream is not None and stream is getattr(sys, name) and stat.S_ISFIFO(os.fstat(stream.fileno()).st_mode):
            stream.flush()
            pipe = io.BufferedWriter(_Pipe(stream.fileno(), "w", closefd=False))
            setattr(sys, name, io.TextIOWrapper(pipe, stream.encoding, stream.errors, line_buffering=True))
