"""The tracker, which follows heads through a clip, tells people apart and chooses among them."""
