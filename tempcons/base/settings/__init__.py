"""Reads settings with Hydra, checks their types, builds the classes that they name, and translates their old names.

The settings of a particular stage are defined next to that stage.
"""
