"""Other methods, and trivial controls, that a run measures next to its own result."""
