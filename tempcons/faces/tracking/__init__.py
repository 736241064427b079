"""The tracker: detection, meshes and their smoothing, people, and the choice among them."""
