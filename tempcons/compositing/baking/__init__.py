"""Makes layers from a generator's images before and after an edit."""
