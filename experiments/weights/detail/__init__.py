"""The training data of the detail encoder."""
