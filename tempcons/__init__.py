"""Temporally consistent semantic video editing.

``__init__.pyi`` lists the public names; deeper paths are internal. docs/develop.md has a map of the folders.
"""

import os
import sys

import lazy_loader

from tempcons.base.runtime.loaded_code import watch_imports
from tempcons.base.settings import extension
from tempcons.compat import import_hook

__version__ = "1.0.0"

# Must be set before torch loads. Spinning threads waste the cores when other programs are running.
os.environ.setdefault("OMP_WAIT_POLICY", "passive")
sys.meta_path.insert(0, import_hook)  # resolves the import paths from before 1.0
extension.package = "tempcons.studio"
watch_imports()  # so that the cache's keys belong to the code that is loaded

# A name is imported when it is first used, because most of them need PyTorch, which is slow to load.
__getattr__, __dir__, _names = lazy_loader.attach_stub(__name__, __file__)
__all__ = [name for name in _names if name not in ("api", "errors")]
