"""What the five styles do outside the generator: frame filters, shape, props and wounds (docs/styles.md)."""
