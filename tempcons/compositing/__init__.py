"""Puts an edit into the source video: layers, the one renderer, and the filter files that store layers.

It may import ``faces`` and the folders below it. Within it, each of ``baking``, ``style_layer``, ``replacement``,
``layers`` and ``effect_settings`` may import those that follow it here.
"""
