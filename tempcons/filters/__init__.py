"""Filters: edits as layers on the mesh, stored in a file and applied at video speed, without PyTorch."""
