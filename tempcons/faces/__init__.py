"""Finds and tracks faces, and gives their meshes, masks and aligned crops.

It may import ``video``, ``consistency`` and the folders below them. Within it, ``tracking`` may import ``masks``.
"""
