"""The layer of a style: the generator's head, and one image filter for the rest of the frame."""
