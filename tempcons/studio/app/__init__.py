"""A local page that edits a face in a video, a photo or a camera's picture: ``tempcons app``.

It may import ``api``, ``tools`` and the folders below them.
"""
