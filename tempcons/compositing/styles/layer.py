"""The layer of a style that has a finish: the generator's face at up to 512 px, then props and proportions."""

from collections.abc import Callable, Iterable, Iterator
from functools import partial

import cv2
import numpy as np

from tempcons.compositing.blinks import blink_masks
from tempcons.compositing.image_ops import blur, load_crop, resized
from tempcons.compositing.keyframes import CropRenderer
from tempcons.compositing.mask import edit_mask
from tempcons.compositing.paste import paste_feathered, paste_poisson
from tempcons.compositing.regions import dilated
from tempcons.compositing.settings import LayerSpec, StitchConfig
from tempcons.compositing.styles.finish import CROP_PX, FINISHES
from tempcons.faces.crop import side_px
from tempcons.faces.geometry import Geometry
from tempcons.frames import Frames

Painter = Callable[[np.ndarray, float], np.ndarray]
MEMBRANE_PX, MEMBRANE_SIGMA = 64, 8.0  # grid of the tone correction, and its blur on that grid
MARGIN = 0.03  # fraction of the crop's side that is stored around the mask, for interpolation


def encode_faces(
    geometry: Geometry, before: Frames, after: Frames, render: CropRenderer, spec: LayerSpec, config: StitchConfig
) -> Iterator[bytes]:
    """Yield each frame's styled face as a PNG, with its mask as alpha.

    Args:
        before, after: the generator's frames without and with the style; blinks are taken from ``after``.
        render: renders the styled frames, at a higher resolution if the face is large.
    """
    mask, blink_mask = edit_mask(geometry, before, after, spec, config), blink_masks(geometry)
    finish = FINISHES[spec.finish]
    size = max(after.size[0], min(CROP_PX, round(_crop_px(geometry))))
    for index in range(len(after)):
        blink, opacity = cv2.resize(blink_mask(index), (size, size)), mask(index, size)
        face = cv2.blendLinear(load_crop(after, index, size), render(index, size), blink, 1 - blink)
        surroundings = finish.filter_frame(geometry.aligned.frames.take(index), after.size[0], spec.strength)
        face += border_correction(surroundings, face, opacity)
        image = np.dstack([face * dilated(opacity > 0, MARGIN)[..., None], 255 * opacity])
        yield cv2.imencode(".png", np.rint(image.clip(0, 255)).astype(np.uint8))[1].tobytes()


def border_correction(surroundings: np.ndarray, face: np.ndarray, mask: np.ndarray) -> np.ndarray:
    """Return the smooth offset (S, S, 3) that gives a face the tone of its surroundings along its mask's border.

    It approximates the membrane of Poisson blending by a normalised convolution, which is steadier over time.
    """
    inside = blur(resized(mask, MEMBRANE_PX), 1.5)[..., None]
    border = (inside * (1 - inside)).clip(0) * inside
    difference = resized(surroundings.astype(np.float32), MEMBRANE_PX) - resized(face, MEMBRANE_PX)
    weighted, weights = (blur(values, MEMBRANE_SIGMA) for values in (border * difference, border))
    return resized(weighted / (weights[..., None] + 1e-4), len(face))


def face_painters(
    faces: Callable[[int], Iterable[bytes]], geometry: Geometry, spec: LayerSpec, config: StitchConfig, first_id: int
) -> Iterator[Painter]:
    """Yield a painter for each frame from ``first_id`` on; ``faces`` reads :func:`encode_faces` from an index."""
    finish, crop_px = FINISHES[spec.finish], _crop_px(geometry)
    blend = paste_poisson if config.mode == "poisson" else paste_feathered

    def paint(index: int, png: bytes, frame: np.ndarray, amount: float) -> np.ndarray:
        image = np.asarray(cv2.imdecode(np.frombuffer(png, np.uint8), cv2.IMREAD_UNCHANGED))
        face = finish.texture_face(image[..., :3], crop_px, spec.strength)
        mask = cv2.resize(image[..., 3], face.shape[:2]) / np.float32(255)
        pasted = cv2.addWeighted(blend(frame, geometry.aligned.quads[index], face, mask), amount, frame, 1 - amount, 0)
        return finish.finish_head(pasted, geometry.head(index), amount * spec.strength)

    start = int(np.searchsorted(geometry.aligned.frame_ids, first_id))
    return (partial(paint, index, png) for index, png in enumerate(faces(start), start))


def frame_painter(geometry: Geometry, spec: LayerSpec) -> Painter:
    """Return the painter that gives a whole frame the style, before the face is pasted."""
    finish, crop_px = FINISHES[spec.finish], _crop_px(geometry)
    return lambda frame, amount: finish.filter_frame(frame, crop_px, amount * min(spec.strength, 1.0))


def _crop_px(geometry: Geometry) -> float:
    """Return one side of the face crop for the whole clip, so that lines and strokes keep their width."""
    return float(np.median(side_px(geometry.aligned.quads)))
