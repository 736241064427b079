"""The command line: ``tempcons edit=surprised phase=both``, and subcommands such as ``apply``; see ``--help``."""

import io
import logging
import os
import sys
from importlib import import_module

from tempcons import commands
from tempcons.base.runtime.exit_codes import exit_on_error, tolerate_closed_pipes


def main() -> None:
    """Run a subcommand; without one, ``train``. Only that one loads Hydra, so filters start sooner."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # the terminal may not be able to encode a clip's name
    tolerate_closed_pipes()
    logging.raiseExceptions = False  # a log file on a full disk would print a traceback for each line
    arguments = sys.argv[1:]
    # The matrices of these commands are small, and OpenBLAS's idle threads spin.
    if arguments[:1] in (["apply"], ["paint"], ["steady"]):
        os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    modules = commands.names()
    name, *arguments = arguments if arguments and arguments[0] in modules else ["train", *arguments]
    with exit_on_error():
        import_module(modules[name]).main(arguments)


if __name__ == "__main__":
    main()
