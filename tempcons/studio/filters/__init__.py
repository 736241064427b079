"""``tempcons apply``: applies filters to videos and photos at video speed, without PyTorch."""
