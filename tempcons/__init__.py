"""Temporally consistent semantic video editing."""

import os
import sys

from tempcons.api import Result, apply, edit, frame, paint, steady
from tempcons.settings import old_names

__all__ = ["Result", "apply", "edit", "frame", "paint", "steady"]
__version__ = "0.1.0"

# Must be set before torch loads. Spinning threads waste the cores when other programs are running.
os.environ.setdefault("OMP_WAIT_POLICY", "passive")
sys.meta_path.insert(0, old_names)  # resolves the import paths of earlier releases
