"""Scripts around tempcons, which are not installed with it. Run them from the checkout with ``python -m``.

README.md describes the folders.
"""
