"""The tools for end users. The framework calls only ``edits``, through :mod:`tempcons.base.settings.extension`.

- ``commands`` and ``api`` start them, and ``app`` is the browser page.
- ``keyframes`` turns painted frames into filters, and ``filters`` applies those at video speed.
- ``example_styles`` learns a style from portraits, and ``prompts`` edits by a text without training.
- ``sentences`` reads what a text asks for, and ``effects`` has the make-up and the other retouches.
"""
