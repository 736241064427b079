"""Layers that show the generator's pixels: their masks, the source's detail, and pasting (paper, Section 3.4).

Of the other folders of compositing, it may import ``layers`` and ``effect_settings``.
"""
