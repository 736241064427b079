"""The warping errors, the detail and the LPIPS of a video."""
