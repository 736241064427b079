"""Masks of a head: the parsers, hands, and occlusion. It may not import ``tracking``."""
