"""Reproduces the paper: its tables on whole clips, W&B workspaces, and the memory that its networks need."""
