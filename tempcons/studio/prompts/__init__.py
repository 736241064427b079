"""Edits by a text prompt without training, and the checks of a prompt and of its result."""
