"""``python -m tempcons.app``, the same as ``tempcons app``."""

import runpy
import sys

sys.argv[1:1] = ["app"]
runpy.run_module("tempcons", run_name="__main__")
