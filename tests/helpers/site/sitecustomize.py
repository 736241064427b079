"""Python runs this file first in each process that a test starts, because conftest.py puts its folder on PYTHONPATH."""

import gc

# Imports and Hydra make millions of objects. By default, Python looks for garbage after every 700.
gc.set_threshold(50_000)
