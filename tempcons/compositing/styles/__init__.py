"""Compositing a style: the generator's head, and one filter for the rest of the frame."""
