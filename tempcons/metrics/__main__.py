"""``python -m tempcons.metrics``, the same as ``tempcons metrics``."""

import runpy
import sys

sys.argv[1:1] = ["metrics"]
runpy.run_module("tempcons", run_name="__main__")
