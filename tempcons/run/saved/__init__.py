"""Runs again what a folder has saved, and reads the folders of earlier releases."""
