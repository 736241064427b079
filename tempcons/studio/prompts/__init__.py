"""Edits by a text prompt without training, and the checks of a prompt and of its result."""

TEXT_MODEL_WEIGHTS = ("siglip-text", "siglip-pieces")  # the text encoder and its tokenizer
IMAGE_MODEL_WEIGHTS = "siglip-image"
