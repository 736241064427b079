"""Keeps the import paths of earlier releases working. ``old_paths`` lists them, and ``import_hook`` resolves them.

The other modules implement old functions and classes whose arguments have changed. They may import ``tools`` and the
folders below it. Only ``tempcons/__init__.py`` imports this folder.
"""
