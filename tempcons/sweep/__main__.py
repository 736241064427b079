"""``python -m tempcons.sweep``, the same as ``tempcons sweep``."""

import runpy
import sys

sys.argv[1:1] = ["sweep"]
runpy.run_module("tempcons", run_name="__main__")
