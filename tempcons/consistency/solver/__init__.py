"""Removes the flicker from a video that was edited frame by frame. It works on arrays, and needs no PyTorch.

Read it in this order:

1. ``solve``: the entry point, which takes the ``videos``.
2. ``survey``: finds missed, broken and held frames, and chooses the reference frames.
3. ``references``: gives each reference frame the ``average`` shape and colours of its neighbours, near and far.
4. ``own_motion``: finds where the edit moves on purpose, or is unchanged, so that no reference frame applies.
5. ``render``: renders each frame from a ``morph`` of the reference frames on either side of it.

Four cases need more than that:

- ``appearance``: matches colours where the flow fails.
- ``trend``: keeps the real changes of a data map.
- ``grain``: finds film grain, which must stay alive.
- ``repair``: fills missed and broken frames.

``pixels`` has the image filters.
"""
