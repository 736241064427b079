"""The layer of a style: the filtered frame, and on it the generator's head at up to 512 px."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import lru_cache, partial

import cv2
import numpy as np

from tempcons.base.arrays import blur, resized_square
from tempcons.base.frames import Frames
from tempcons.base.settings.frame_filter import FULL_SHARPENING, FrameFilter
from tempcons.compositing.clip_layers import Blend
from tempcons.compositing.image_ops import LOG_OFFSET, disc, load_crop, ramp
from tempcons.compositing.reference_frames import CropRenderer
from tempcons.compositing.replacement.mask import OUTLINE_GRID, edit_mask
from tempcons.compositing.replacement.paste import paste_feathered, paste_poisson
from tempcons.compositing.replacement.regions import dilated, occlusion_mask, region_mask, soften
from tempcons.compositing.settings import LayerSpec, StitchConfig
from tempcons.compositing.style_layer.frame_filter import CROP_PX, apply_filter, darkness_of, on_paper
from tempcons.compositing.style_layer.hatching import hatch, track_cells
from tempcons.faces.crop import side_px
from tempcons.faces.edited_crops import EditedCrops
from tempcons.faces.geometry import Geometry
from tempcons.video.clip_frames import Clip

MEMBRANE_PX, MEMBRANE_SIGMA = 64, 8.0  # side of the grid for the tone correction, and the sigma of its blur
MARGIN = 0.03  # fraction of the crop's side that is stored around the mask, for interpolation
MIN_UNIT = 0.7  # lower limit in px on the frame filter's unit of length; finer lines and strokes would alias
# A pixel counts increasingly as added or moved by the style between these changes of its log colour.
CHANGE_RAMP = 0.2, 0.35
SMOOTHED_FRAMES = 8  # masks and tone corrections are averaged over this many frames before and after a frame
SHARPENING_SIGMA = 1.5  # sigma in px of an unsharp mask, which offsets the blur of resampling into the crop and back
GROWTH_STEPS = 36  # how far the mask may grow from the face into changed areas, in px at OUTLINE_GRID

CloseUp = Callable[[Callable[[int], np.ndarray]], CropRenderer]


class StyleLayer:
    """Cuts out and renders one person in a style.

    Args:
        clip: the frames that the strokes of a drawing follow.
        geometry: the head geometry of the frames that the generator has rendered.
    """

    def __init__(
        self, clip: Clip, geometry: Geometry, frame_filter: FrameFilter, spec: LayerSpec, config: StitchConfig
    ) -> None:
        self.geometry = geometry
        self.filter = frame_filter
        self.spec = spec
        self.config = config
        self.frame_ids = clip.frame_ids
        self.weight = float(np.clip(spec.strength, 0, 1))
        # One size for the whole clip, so that lines and strokes keep their width.
        self.unit = max(float(np.median(side_px(geometry.aligned.quads))) / CROP_PX, MIN_UNIT)
        self.offsets = track_cells(clip.frames.stream(), self.unit) if frame_filter.hatching else None

    def encode_heads(
        self, direct: EditedCrops, after: Frames, close_up: CloseUp | None = None, shown: range | None = None
    ) -> Iterator[bytes]:
        """Yield each frame's styled head as a PNG, with its mask as alpha.

        Args:
            after: the frames of the last phase.
            close_up: for a large face, creates a renderer of ``after`` at a higher resolution, within the given masks.
            shown: the ids of the frames to encode, or None for all. Other frames yield empty bytes.
        """
        assert direct.unedited is not None
        geometry = self.geometry
        size = max(after.size[0], CROP_PX)
        sharpening = self.filter.sharpening if close_up or after.size[0] >= CROP_PX else FULL_SHARPENING
        face_mask = edit_mask(geometry, direct.unedited.frames, after, self.spec, self.config)
        change = partial(self._change, direct.unedited.frames, direct.frames)
        change_at = smooth_over_time(change, geometry.aligned.scenes)

        @lru_cache(2 * SMOOTHED_FRAMES + 1)
        def mask_at(index: int) -> np.ndarray:
            if self.config.region not in ("face", "head"):
                return face_mask(index, size)
            grown = grow_mask(region_mask(geometry, index, OUTLINE_GRID, "face"), change_at(index))
            visible = cv2.resize(grown, (size, size)) * (1 - occlusion_mask(geometry, index, size))
            return np.maximum(face_mask(index, size), visible)

        def correction(index: int) -> np.ndarray:
            surroundings = self._filter_crop(geometry.aligned.frames, index)
            return border_correction(surroundings, load_crop(after, index, MEMBRANE_PX), mask_at(index))

        correction_at = smooth_over_time(correction, geometry.aligned.scenes)
        render = close_up(mask_at) if close_up else partial(load_crop, after)
        for index, frame_id in enumerate(direct.frame_ids.tolist()):
            if shown is not None and frame_id not in shown:
                yield b""
                continue
            head = render(index, size)
            opacity = mask_at(index)
            head += sharpening * (head - blur(head, SHARPENING_SIGMA)) + resized_square(correction_at(index), size)
            head += self.weight * self.filter.shading * (255 * on_paper(darkness_of(head / 255)) - head)
            image = np.dstack([head * dilated(opacity > 0, MARGIN)[..., None], 255 * opacity])
            yield cv2.imencode(".png", np.rint(image.clip(0, 255)).astype(np.uint8))[1].tobytes()

    def head_blends(self, heads: Callable[[int], Iterable[bytes]], first_id: int) -> Iterator[Blend]:
        """Yield a blend for each frame from ``first_id`` on; ``heads`` reads :meth:`encode_heads` from an index."""
        start = int(np.searchsorted(self.geometry.aligned.frame_ids, first_id))
        return (partial(self._render_head, index, png) for index, png in enumerate(heads(start), start))

    def render_frame(self, frame_id: int, frame: np.ndarray, amount: float) -> np.ndarray:
        """Give a whole frame (H, W, 3) uint8 the style, before the head is pasted."""
        image = self._hatch(apply_filter(frame / np.float32(255), self.filter, self.unit), frame_id)
        return cv2.addWeighted(image, 255 * amount * self.weight, frame, 1 - amount * self.weight, 0, dtype=cv2.CV_8U)

    def _render_head(self, index: int, png: bytes, frame: np.ndarray, amount: float) -> np.ndarray:
        image = np.asarray(cv2.imdecode(np.frombuffer(png, np.uint8), cv2.IMREAD_UNCHANGED))
        head = image[..., :3]
        mask = image[..., 3] / np.float32(255)
        aligned = self.geometry.aligned
        blend = paste_poisson if self.config.mode == "poisson" else paste_feathered
        pasted = blend(frame, aligned.quads[index], head, mask)
        if self.offsets is not None:  # the frame's strokes continue over the head
            covered = paste_feathered(np.zeros_like(frame), aligned.quads[index], np.full_like(head, 255), mask)
            drawing = pasted / np.float32(255)
            strokes = self.weight * (self._hatch(drawing, aligned.frame_ids[index]) - drawing) * covered
            pasted = cv2.add(pasted, strokes, dtype=cv2.CV_8U)
        return cv2.addWeighted(pasted, amount, frame, 1 - amount, 0)

    def _hatch(self, image: np.ndarray, frame_id: int) -> np.ndarray:
        if self.offsets is None:
            return image
        return hatch(image, self.offsets[np.searchsorted(self.frame_ids, frame_id)], self.unit, self.filter.hatching)

    def _filter_crop(self, frames: Frames, index: int) -> np.ndarray:
        crop = frames.take(index).astype(np.float32)
        unit = max(len(crop) / CROP_PX, MIN_UNIT)
        return crop + self.weight * (255 * apply_filter(crop / 255, self.filter, unit) - crop)

    def _change(self, unedited: Frames, direct: Frames, index: int) -> np.ndarray:
        """Return a mask at ``OUTLINE_GRID`` of where the style does more to a frame than its filter does."""
        # ``unedited`` repeats each rendered frame several times. Compare at the frame that was rendered.
        index = int(np.searchsorted(unedited.positions, unedited.positions[index]))
        crops = self._filter_crop(unedited, index), load_crop(direct, index, OUTLINE_GRID)
        sigma = 1 + 4 * self.filter.lines  # the generator draws each line a little differently
        blurred = (blur(resized_square(crop, OUTLINE_GRID), sigma) for crop in crops)
        filtered, styled = (np.log(crop.clip(0) + LOG_OFFSET) for crop in blurred)
        return ramp(abs(styled - filtered).max(2), CHANGE_RAMP)


def smooth_over_time(value_at: Callable[[int], np.ndarray], scenes: Sequence[range]) -> Callable[[int], np.ndarray]:
    """Filter a function of the frame index with a triangular window that stops at cuts."""
    cached = lru_cache(2 * SMOOTHED_FRAMES + 1)(value_at)

    def smoothed(index: int) -> np.ndarray:
        scene = next(scene for scene in scenes if index in scene)
        nearby = range(max(scene.start, index - SMOOTHED_FRAMES), min(scene.stop, index + SMOOTHED_FRAMES + 1))
        weights = [SMOOTHED_FRAMES + 1 - abs(other - index) for other in nearby]
        return np.average([cached(other) for other in nearby], 0, weights).astype(np.float32)

    return smoothed


def grow_mask(face: np.ndarray, change: np.ndarray) -> np.ndarray:
    """Extend a face (S, S) bool to the changes (S, S) in [0, 1] that touch it, such as ears or a moved jaw.

    This is a grey-level reconstruction, which is continuous in the change, so no part pops in from frame to frame.
    """
    mask = face.astype(np.float32)
    allowed = cv2.dilate(np.maximum(mask, (2 * change).clip(0, 1)), disc(9))
    for _ in range(GROWTH_STEPS):
        mask = np.minimum(cv2.dilate(mask, disc(3)), allowed)
    return blur(mask, 1.2) * soften(np.ones_like(face), MARGIN)


def border_correction(surroundings: np.ndarray, face: np.ndarray, mask: np.ndarray) -> np.ndarray:
    """Return the smooth offset at ``MEMBRANE_PX`` that gives a face the tone of its surroundings along its border.

    It approximates the membrane of Poisson blending by a normalised convolution, which is steadier over time.
    """
    inside = resized_square(mask, MEMBRANE_PX)
    border = (inside * (1 - inside)).clip(0)
    difference = resized_square(surroundings, MEMBRANE_PX) - resized_square(face, MEMBRANE_PX)
    offset = np.zeros_like(difference) + (border * difference).sum((0, 1)) / (border.sum() + 1e-6)
    for sigma, floor in (MEMBRANE_SIGMA, 1e-4), (1.5, 1e-2):  # the second pass only reaches the border's vicinity
        offset += blur(border * (difference - offset), sigma) / (blur(border, sigma)[..., None] + floor)
    return offset
