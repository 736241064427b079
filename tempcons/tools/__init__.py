"""The commands that need no generator: ``apply``, ``frame`` and ``paint``, ``steady``, and ``compare``.

It may import ``run`` and the folders below it. Within it, each of ``comparison``, ``deflicker``, ``keyframes`` and
``filters`` may import those that follow it here. All may import the modules next to this file: ``temporal_alignment``
finds which frame an edit shows, ``registration`` finds where, and ``file_names`` names the results.
"""
