"""``python -m tempcons.doctor``, the same as ``tempcons doctor``."""

import sys

from tempcons.cli import report_errors
from tempcons.commands.doctor import main

if __name__ == "__main__":
    with report_errors():
        main(sys.argv[1:])
