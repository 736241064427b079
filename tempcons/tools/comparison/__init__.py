"""``tempcons compare``: measures the edits that any tools made of one video."""
