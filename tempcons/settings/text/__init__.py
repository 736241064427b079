"""How a text becomes edits, for runs, filters and the page. It needs no network."""
