"""Find the frame that a painted picture was made from, and register the picture to it.

The picture may be scaled, shifted, cropped, padded, cut out, recoloured and compressed. It is registered to each frame
(:mod:`tempcons.tools.registration`), and their fine detail is compared.
"""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from tempcons.studio.keyframes.footage import Footage
from tempcons.studio.keyframes.placement import find_placement
from tempcons.tools.registration import FINE_PX, PictureTemplate, aspect_difference, band_pass, resize_matrix

COARSE_PX = 384  # longer side at which all frames are compared
SHORTLIST = 8  # this many of the best frames are compared again at ``FINE_PX``
MAX_MISMATCH = 0.6  # a picture shows a frame if their mismatch is at most this
MAX_PARTIAL_MISMATCH = 0.35  # a picture also shows a frame if its best tiles have at most this mismatch
ASPECT_TOLERANCE = 0.02  # relative difference up to which aspect ratios are the same


class Match(NamedTuple):
    """A picture's registration to a frame."""

    position: int  # the frame's position in the clip
    to_frame: np.ndarray  # (2, 3) affine map from the picture's pixels to the frame's
    mismatch: float  # difference of their detail: 0 for identical images, about 1 for unrelated images
    partial_mismatch: float = 0.0  # the mismatch of the best tiles, which stays low even under a large edit

    @property
    def is_found(self) -> bool:
        """Whether the picture shows this frame."""
        return self.mismatch <= MAX_MISMATCH or self.partial_mismatch <= MAX_PARTIAL_MISMATCH


def find_frames(footage: Footage, pictures: Sequence[np.ndarray], known_positions: Sequence[int | None]) -> list[Match]:
    """Return the best match of each picture: at its known position, or else among all frames.

    Args:
        pictures: (H, W, 3) uint8; or (H, W, 4), of which only the opaque pixels are compared.
    """
    frames = footage.clip.frames
    matches = _search(footage, pictures, known_positions, placement=None)
    for index, (picture, position) in enumerate(zip(pictures, known_positions, strict=True)):
        match = matches[index]
        fills_frame = aspect_difference(picture.shape, frames.size) <= ASPECT_TOLERANCE
        if fills_frame and (match.mismatch <= MAX_MISMATCH or _is_confirmed(match, picture, footage)):
            continue
        if (placement := find_placement(picture[..., :3], footage.sample_frames(position))) is not None:
            [placed] = _search(footage, [picture], [position], placement)
            matches[index] = min(match, placed, key=lambda match: match.mismatch)
    return matches


def _is_confirmed(match: Match, picture: np.ndarray, footage: Footage) -> bool:
    """Return whether features put a partly matching picture at the same place: it has a large edit, and is no crop."""
    frames = footage.clip.frames
    if not match.is_found or (placement := find_placement(picture[..., :3], [frames.take(match.position)])) is None:
        return False
    corners = np.array([[0, 0, 1], [picture.shape[1], len(picture), 1]])
    return bool(np.abs(corners @ (placement[:2] - match.to_frame).T).max() < ASPECT_TOLERANCE * max(frames.size))


def _search(
    footage: Footage,
    pictures: Sequence[np.ndarray],
    known_positions: Sequence[int | None],
    placement: np.ndarray | None,
) -> list[Match]:
    """Match pictures to frames, starting from a map (3, 3); None stretches them over the whole frame."""
    size = footage.clip.frames.size
    coarse = [PictureTemplate(picture, size, COARSE_PX, placement) for picture in pictures]
    mismatches: list[list[float]] = [[] for _ in pictures]
    if None in known_positions:
        for frame in footage.scan(COARSE_PX, "finding the painted frame"):
            detail = band_pass(frame, coarse[0].size)
            for template, values, position in zip(coarse, mismatches, known_positions, strict=True):
                if position is None:
                    values += [template.register(detail)[1]]
    matches = []
    for picture, template, values, position in zip(pictures, coarse, mismatches, known_positions, strict=True):
        shortlist = sorted(np.argsort(values, kind="stable")[:SHORTLIST].tolist()) if position is None else [position]
        fine = PictureTemplate(picture, size, FINE_PX, placement)
        attempts = (_match_frame(footage.clip.frames.take(index), index, template, fine) for index in shortlist)
        matches.append(min(attempts, key=lambda match: match.mismatch))
    return matches


def _match_frame(frame: np.ndarray, position: int, coarse: PictureTemplate, fine: PictureTemplate) -> Match:
    initial = coarse.register(band_pass(frame, coarse.size))[0]
    upscale = resize_matrix(coarse.size, fine.size)
    detail = band_pass(frame, fine.size)
    matrix, mismatch = fine.register(detail, upscale @ initial @ np.linalg.inv(upscale))
    to_frame = resize_matrix(fine.size, frame.shape) @ matrix @ fine.from_picture
    return Match(position, to_frame[:2], mismatch, fine.partial_mismatch(detail, matrix))
