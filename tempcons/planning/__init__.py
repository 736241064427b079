"""Planning, between editing and compositing: which layers an edit becomes on a given person."""
