"""Trains the bundled weights. The card of each, in ``tempcons/assets``, has its command."""
