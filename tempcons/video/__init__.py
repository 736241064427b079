"""Reads and writes videos, photos and folders of images, with their times, colours and sound."""
