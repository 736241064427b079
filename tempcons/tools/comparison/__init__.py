"""``tempcons compare``: measures the edits that any tools made of one video. It may import the other tools."""
