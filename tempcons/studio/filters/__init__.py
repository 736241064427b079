"""``tempcons apply``: applies filters to videos and photos at video speed, without PyTorch.

It imports none of the other tools. The file format is in ``compositing/filter_file.py``.
"""
