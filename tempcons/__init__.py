"""Temporally consistent semantic video editing."""

import os
import sys

from tempcons.api import Result, apply, edit, frame, paint, steady
from tempcons.settings import old_names

__all__ = ["Result", "apply", "edit", "frame", "paint", "steady"]
__version__ = "0.1.0"

# Read when torch loads: threads that spin while they wait take the cores from those that work, next to other programs.
os.environ.setdefault("OMP_WAIT_POLICY", "passive")
sys.meta_path.append(old_names)  # finds modules that earlier releases had under other names
