"""Builds the method from what a user gives it.

``method_settings`` reads the settings, for runs and for ``make_consistent`` alike. ``checks`` and ``plausibility`` look
at a user's own generator and codes, and ``method`` runs the phases on them.
"""
