"""The warping error E_warp, sharpness and LPIPS of a video. It may import ``networks`` and ``base``."""
