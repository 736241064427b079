"""Reads and writes videos, photos and folders of images, with their times, colours and sound.

It may import ``base``, and ``networks.weights`` for the demo clip.
"""
