"""``tempcons steady``: makes another tool's edit consistent along the flow of its original.

1. ``match`` finds each edited frame's frame of the original by content.
2. ``colours`` solves colour and light at low resolution. Every eighth frame gets the robust mean of its warped
   neighbours, which discards a corrupted frame.
3. ``detail`` averages each frame with its warped neighbours at full resolution, and sharpens it to nearly the edit's
   sharpness.

``lighting`` and ``overlays`` preserve intended changes: flashes, fades and captions.

It may import ``run`` and the folders below it.
"""
