"""The neural networks as plain PyTorch modules, their weights, and the one ``fit()`` that trains them.

``family`` loads the networks of a run together, and ``context`` adds the run's cache and trainer.
"""
