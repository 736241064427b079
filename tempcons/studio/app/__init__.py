"""A local page that edits a face in a video, a photo or a camera's picture: ``tempcons app``."""
