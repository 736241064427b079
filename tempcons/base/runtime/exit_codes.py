"""One-line error messages and exit codes for the command line."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from errno import EACCES, EDQUOT, EEXIST, ELOOP, ENAMETOOLONG, ENOSPC, ENOTDIR, EPERM, EROFS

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
