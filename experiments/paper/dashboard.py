"""Another name of ``tempcons sweep dashboard``, with the same arguments."""

import sys
from collections.abc import Sequence

from tempcons.commands import sweep


def main(arguments: Sequence[str]) -> None:
    """Create the workspace and print its URL."""
    sweep.main(["dashboard", *arguments])


if __name__ == "__main__":
    main(sys.argv[1:])
