"""The report of a run: videos, tables, and a self-contained page."""
