"""Temporally consistent semantic video editing.

``__init__.pyi`` lists the public names; deeper paths are internal. docs/develop.md has a map of the folders.
"""

import os

import lazy_loader

from tempcons.base.settings import extension

__version__ = "1.0.0"

# Must be set before torch loads. Spinning threads waste the cores when other programs are running.
os.environ.setdefault("OMP_WAIT_POLICY", "passive")
extension.package = "tempcons.studio"

# A name is imported when it is first used, because most of them need PyTorch, which is slow to load.
__getattr__, __dir__, __all__ = lazy_loader.attach_stub(__name__, __file__)
