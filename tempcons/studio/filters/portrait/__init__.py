"""The portrait layer: edited keyframes beyond the face mesh, such as headwear, hair and clothes.

It may import what ``layers`` may.
"""
