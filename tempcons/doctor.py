"""``python -m tempcons.doctor``, the same as ``tempcons doctor``."""

import runpy
import sys

if __name__ == "__main__":
    sys.argv[1:1] = ["doctor"]
    runpy.run_module("tempcons", run_name="__main__")
