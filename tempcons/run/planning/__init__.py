"""Plans which layers an edit becomes on a given person. It may import both ``editing`` and ``compositing``."""
