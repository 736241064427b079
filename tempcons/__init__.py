"""Temporally consistent semantic video editing."""

import os
import sys

from tempcons.api import Consistent, Result, apply, edit, frame, make_consistent, paint, prepare_phases, steady
from tempcons.settings import old_imports

__all__ = ["Consistent", "Result", "apply", "edit", "frame", "make_consistent", "paint", "prepare_phases", "steady"]
__version__ = "0.1.0"

# Must be set before torch loads. Spinning threads waste the cores when other programs are running.
os.environ.setdefault("OMP_WAIT_POLICY", "passive")
sys.meta_path.insert(0, old_imports)  # resolves the import paths of earlier releases
