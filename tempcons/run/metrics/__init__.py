"""What a run measures besides E_warp: identity, kept motion, drift, and the delivered video.

It may import ``consistency.metrics``, ``faces`` and ``video``, and none of the other folders of a run.
"""
