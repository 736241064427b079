"""From aligned face crops to the direct edit: inversion, the editors, and styles."""
