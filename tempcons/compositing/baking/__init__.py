"""From pictures before and after an edit, or from the table of effects, to layers."""
