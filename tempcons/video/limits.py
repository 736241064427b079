"""The largest inputs that are accepted; ``docs/inputs.md`` lists them."""

from pathlib import Path

from tempcons.errors import InputError

MAX_PHOTO_PIXELS = 250_000_000  # phones take up to 200 million
MAX_FRAME_PIXELS = 8192 * 8192  # twice the pixels of 8K
MAX_SIDE = 32_000  # the longest side in px, since OpenCV's remap indexes with 16 bits
MAX_FOLDER_FILES = 50_000  # half an hour at 25 frames per second
MAX_FOLDER_DEPTH = 50  # of a search for clips


def check_frame_size(path: Path, height: int, width: int, is_photo: bool = False) -> None:
    """Raise InputError if a frame of a video, an animation or a folder, or else a photo, is larger than its limit."""
    kind, max_pixels = ("a photo", MAX_PHOTO_PIXELS) if is_photo else ("a video frame", MAX_FRAME_PIXELS)
    if height * width > max_pixels or max(height, width) > MAX_SIDE:
        finding = (
            f"{path} is too large: {width}x{height} is {height * width:,} pixels; "
            f"the limit for {kind} is {max_pixels:,} pixels, and {MAX_SIDE:,} a side"
        )
        raise InputError("clip", finding, "scale it down or crop it")
