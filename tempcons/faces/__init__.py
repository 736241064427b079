"""Finds and tracks faces, and gives their meshes, masks and aligned crops."""
