"""Layers that show the generator's pixels: their masks, the source's detail, and pasting (paper, Section 3.4)."""
