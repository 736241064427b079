"""From aligned face crops to the direct edit: inversion, the editors, and learning a style.

It may import ``faces`` and the folders below it. Of ``compositing`` it may import ``effect_settings``; only ``styles``
uses more.
"""
