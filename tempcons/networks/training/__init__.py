"""The one ``fit()`` that all trainings use, with its optimisers, callbacks and loggers."""
