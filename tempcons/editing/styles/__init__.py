"""The style file, and the trainings that make styles: towards a text (``from_text``), or towards target images."""
