"""Keeps the import paths of earlier releases working. ``old_paths`` lists them, and ``import_hook`` resolves them.

The other modules implement old functions and classes whose arguments have changed.
"""
