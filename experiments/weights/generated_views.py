"""Generated people without and with an edit, unwrapped onto the UV chart: the input of ``bake_filters``."""

from collections.abc import Sequence
from typing import NamedTuple

import cv2
import numpy as np
import torch
from torch import Tensor

from experiments.weights.generated_faces import load_base
from tempcons.base.arrays import blur, resized_square
from tempcons.compositing.layers.surface import CHART, DARK, chart_points
from tempcons.faces.crop import source_to_crop
from tempcons.faces.head import MASK_PX, Masks
from tempcons.faces.masks.occlusion import visible_skin
from tempcons.faces.masks.parsing import load_parser, parse
from tempcons.faces.mesh_detection import find_mesh
from tempcons.faces.mesh_tracking import head_crop, head_quad, map_mesh
from tempcons.faces.raster import rasterise, signed_areas
from tempcons.faces.template import append_rings, load_template
from tempcons.networks.linear_probes import LinearProbes
from tempcons.networks.weights.assets import load_asset
from tempcons.video.buffer import RgbBuffer

RENDER_PX = 1024
IMAGE_PX = 640  # slightly more detail than the chart has
PROBE_PX = 256
TRUNCATION = 0.5
POSE_ROWS = 4  # rows of a code that control the head pose
POSE_SAMPLES = 60  # faces that the yaw direction is estimated from
LANDMARKS = np.array([[0.377, 0.469], [0.623, 0.469], [0.5, 0.61], [0.4, 0.725], [0.6, 0.725]])  # in FFHQ's crop


class View(NamedTuple):
    """One image on the chart."""

    colours: np.ndarray  # (CHART, CHART, 3) log intensity
    skin: np.ndarray  # (CHART, CHART) mask in [0, 1] of the skin that scalp hair doesn't cover
    facing: np.ndarray  # (CHART, CHART) projected area of each texel; 1 in a frontal view
    points: np.ndarray  # (468, 3) its mesh


class People:
    """Generated people, selected by seed, without glasses or beard."""

    def __init__(self) -> None:
        self.generator, self.mean = load_base(RENDER_PX)
        self.small_generator = load_base(PROBE_PX)[0]
        self.directions = load_asset("directions").tensors
        self.removal_probes = [LinearProbes(**load_asset(name).tensors) for name in ("glasses", "beard")]
        self.chart = rasterise(chart_points(), load_template().triangles, (CHART, CHART))
        codes = torch.cat([self._sample(seed) for seed in range(POSE_SAMPLES)])
        yaws = torch.tensor([self._yaw(code[None]) for code in codes])
        self.yaw_direction = torch.tensordot(yaws - yaws.mean(), codes, dims=1) / (POSE_SAMPLES * yaws.var())
        self.yaw_direction[POSE_ROWS:] = 0

    def views(
        self, seed: int, truncation: float, yaw: float, start: dict[str, float], edits: Sequence[dict[str, float]]
    ) -> list[View]:
        """Render a person unedited, and with each edit.

        Args:
            truncation: 1 keeps the person as sampled; less pulls them towards the mean face, which is fair.
            yaw: sine of the head's yaw.
            start, edits: strengths of edit directions by name; ``start`` defines the unedited face.
        """
        code = self._sample(seed, truncation) + self._change(start)
        for _ in range(2):
            code = code + (yaw - self._yaw(code)) * self.yaw_direction
        for probes in self.removal_probes:
            code = probes(code)
        return [self._unwrap(self.generator.synthesis(code + self._change(edit))) for edit in ({}, *edits)]

    def _sample(self, seed: int, truncation: float = TRUNCATION) -> Tensor:
        z = torch.randn(1, self.generator.z_dim, generator=torch.Generator().manual_seed(seed))
        code = torch.lerp(self.mean, self.generator.style(z), truncation)
        return code[:, None].repeat(1, self.generator.n_latent, 1)

    def _change(self, strengths: dict[str, float]) -> Tensor:
        return sum((strength * self.directions[name] for name, strength in strengths.items()), torch.zeros(1))

    def _yaw(self, code: Tensor) -> float:
        return float(load_template().pose_of(_image_and_mesh(self.small_generator.synthesis(code))[1]).view[0])

    def _unwrap(self, rendered: Tensor) -> View:
        template = load_template()
        image, points = _image_and_mesh(rendered)

        def unwrap(picture: np.ndarray, mesh_points: np.ndarray) -> np.ndarray:
            x, y = cv2.split(self.chart.interpolate(append_rings(mesh_points)[:, :2]))
            return cv2.remap(picture, x, y, cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE).clip(0)

        quad = head_quad(points)
        masks = Masks(*cv2.split(parse(load_parser(), resized_square(head_crop(image, quad), MASK_PX))))
        skin = unwrap(visible_skin(masks), map_mesh(source_to_crop(quad, MASK_PX), points)).clip(0, 1)
        projected = signed_areas(append_rings(points), template.triangles)
        frontal = signed_areas(append_rings(template.shape), template.triangles)
        facing = self.chart.per_triangle(
            (projected / template.pose_of(points).scale ** 2 / frontal.clip(1e-4)).clip(0, 2)
        )
        return View(np.log(unwrap(image.astype(np.float32), points) + DARK), skin, blur(facing, 8), points)


def _image_and_mesh(rendered: Tensor) -> tuple[np.ndarray, np.ndarray]:
    """Convert the generator's output (1, 3, S, S) to a uint8 image (IMAGE_PX, IMAGE_PX, 3) and its mesh (468, 3)."""
    pixels = (
        resized_square(127.5 * (rendered[0].permute(1, 2, 0).numpy() + 1), IMAGE_PX)
        .clip(0, 255)
        .round()
        .astype(np.uint8)
    )
    points = find_mesh(RgbBuffer(pixels), IMAGE_PX * LANDMARKS).measurement.points
    return pixels, points
