"""The manual's figures: measures its tables, keeps their raw results, and renders its pictures."""
