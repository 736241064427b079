"""Let a command finish its work when the reader of its output has gone, as after ``| head``."""

import errno
import io
import os
import stat
import sys
from typing import Any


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
