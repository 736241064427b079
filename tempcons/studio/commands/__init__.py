"""The studio's subcommands; see :mod:`tempcons.commands`."""
