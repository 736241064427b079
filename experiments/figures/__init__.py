"""Measures the figures of the README and the docs at one commit."""
