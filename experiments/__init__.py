"""Scripts around tempcons, which are not installed with it. Run them from the checkout with ``python -m``.

README.md describes the folders.
"""

import sys

from experiments.old_names import OldNameFinder

sys.meta_path.append(OldNameFinder())
