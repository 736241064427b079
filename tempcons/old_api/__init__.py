"""Functions and classes of earlier releases whose arguments have changed; see ``settings/old_names.py``."""
