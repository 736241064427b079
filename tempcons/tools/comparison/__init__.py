"""``tempcons compare`` and ``tempcons figure``: measure and show the edits that any tools made of the same videos."""
