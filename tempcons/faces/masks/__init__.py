"""Masks of a head: the parsers, hands, and occlusion."""
