"""The layers that render effects. ``kinds`` chooses the one for an entry of the table."""
