"""Parses a sentence such as "red lipstick and no glasses" into edits, for runs, filters and the page."""
