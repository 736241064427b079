"""Plans which layers an edit becomes on a given person."""
