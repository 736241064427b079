"""One experiment from its settings to its report, and sweeps of many. Start at ``pipeline``.

It may import ``editing`` and the folders below it. Within it, each of ``sweep``, ``stages``, ``report``, ``baselines``,
``metrics`` and ``planning`` may import those that follow it here.
"""
