"""The one ``fit()`` that all trainings use, with its optimisers, callbacks and loggers.

It may import ``base`` and the networks, but not ``weights``.
"""
