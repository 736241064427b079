"""The training data of the head parser."""
