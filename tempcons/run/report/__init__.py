"""The report of a run: videos, tables, and a self-contained page. It may import ``baselines`` and ``metrics``."""
