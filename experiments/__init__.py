"""Scripts around tempcons, which are not installed with it. Run them from the checkout with ``python -m``.

paper        reproduces the paper's experiments
weights      trains the bundled weights
benchmarks   measures quality and speed

``figures`` writes what the first and the last have measured into the manual, and renders its pictures.
"""

import sys

from experiments.old_names import OldNameFinder

sys.meta_path.append(OldNameFinder())
