"""Makes layers from a generator's images before and after an edit. It may import the other folders of compositing."""
