"""Reads settings with Hydra, checks their types, and builds the classes that they name.

The settings of a particular stage are defined next to that stage.
"""
