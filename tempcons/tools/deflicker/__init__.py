"""``tempcons steady``: removes the flicker from another tool's edit, with :mod:`tempcons.consistency.solver`.

1. ``inputs`` opens both videos. :mod:`tempcons.tools.placement` finds where the edit shows its original, and
   :mod:`tempcons.tools.temporal_alignment` finds when.
2. ``plan`` splits them at cuts, and at the flashes and fades that ``lighting`` finds.
3. ``steps`` solves and caches the frames, and ``run`` writes the video and its ``report``.

``in_memory`` does the same for arrays and tensors. None of it needs PyTorch.
"""
