"""Puts an edit into the source video: the layers, and their renderer."""
