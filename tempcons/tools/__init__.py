"""The commands for videos that other tools have edited: ``steady`` (in ``deflicker``) and ``compare``."""
