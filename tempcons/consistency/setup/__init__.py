"""Builds the method from what a user gives it.

``method_settings`` reads the settings, for runs and for ``make_consistent`` alike. ``checks`` looks at a user's own
generator and codes, and ``method`` makes an edited video of them.
"""
