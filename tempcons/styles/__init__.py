"""Learning a style from example portraits, and the file that stores it."""
