"""Python runs this file first in each process that a test starts, because conftest.py puts its folder on PYTHONPATH."""

import atexit
import gc

# Imports and Hydra make millions of objects. By default, Python looks for garbage after every 700.
gc.set_threshold(50_000)
# A process that has imported PyTorch would spend seconds on collecting its modules when it ends.
atexit.register(gc.freeze)
