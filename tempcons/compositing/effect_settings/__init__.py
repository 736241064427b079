"""What can be asked of a layer: the table of effects, colours, retouches and surfaces.

It needs no PyTorch, and imports only ``base``. It is the only part of compositing that editors may import.
"""
