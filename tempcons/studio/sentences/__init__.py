"""Parses a sentence such as "red lipstick and no glasses" into edits, for runs, filters and the page.

It needs no network, and imports only ``base`` and ``compositing.effect_settings``.
"""
