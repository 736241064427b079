"""``python -m tempcons.weights``, the same as ``tempcons weights``."""

import runpy
import sys

sys.argv[1:1] = ["weights"]
runpy.run_module("tempcons", run_name="__main__")
