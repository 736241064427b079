"""A run on a user's own codes: :func:`tempcons.make_consistent` with a run's settings, cache and folder."""

import copy
import logging
import shlex
from pathlib import Path
from typing import Any

import numpy as np
import torch
import torch.nn.functional as F
from omegaconf import DictConfig
from torch import Tensor, nn

from tempcons.base.cache import Cache
from tempcons.base.frames import to_images
from tempcons.base.runtime.folder_claim import claim_folder
from tempcons.base.runtime.latest import point_latest
from tempcons.base.runtime.new_files import check_folder
from tempcons.base.runtime.run_files import REPORT
from tempcons.base.settings.argument import is_within
from tempcons.base.settings.components import Component
from tempcons.base.settings.named_inputs import named_inputs
from tempcons.base.settings.origin import Origin
from tempcons.base.settings.typed import build_dataclass, convert_value
from tempcons.consistency.setup.method import build_method, resolve_without_edit
from tempcons.errors import ConfigError, InputError
from tempcons.networks.device import explain_memory
from tempcons.networks.family import build_module, load_family_generator
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.module_generator import ModuleGenerator
from tempcons.networks.training.run_log import RunLog
from tempcons.networks.training.settings import TrainerConfig
from tempcons.networks.weights.fetch import fetch_packaged
from tempcons.networks.weights.run_result import ResultFile
from tempcons.networks.weights.settings import FamilyConfig
from tempcons.run.codes_file import find_result, in_shape, read_codes
from tempcons.run.config import MetricsConfig, OutputConfig
from tempcons.run.record import used_settings
from tempcons.run.report.outcome import report_of, write_outcome
from tempcons.run.report.terminal import print_metrics
from tempcons.video.clip import DEMO, FOLDER_FPS, ClipConfig, count_frames, open_clip
from tempcons.video.clip_frames import Clip

log = logging.getLogger(__name__)

# The settings of the stages that such a run skips.
UNUSED = (
    *("align", "inversion", "edit", "people", "stitch", "render", "draft", "compare", "baselines", "every_frame"),
    *("excerpt_frames", "metrics.controls", "metrics.identity"),
)
MAX_STRETCH = 0.02  # the fraction by which a source's aspect ratio may differ from that of the generator's images


def run_on_codes(config: DictConfig, folder: Path, origin: Origin) -> dict[str, float]:
    """Run the phases on the file that ``codes`` names, write the outputs, and return what the run logged.

    Raises:
        TempconsError: invalid input or settings. The codes and the clip are checked before any work.
    """
    if config.dry_run:
        raise ConfigError("config", "a run on your own codes has no dry run", "try it with debug=default instead")
    path = Path(convert_value(str, config.codes, "codes")).expanduser()
    codes = read_codes(path)
    typed = origin.typed_values
    if unused := [name for name in typed if is_within(name, *UNUSED)]:
        log.warning("a run on your own codes ignores %s", ", ".join(unused))
    own_config = copy.deepcopy(config)
    _, composed = resolve_without_edit(own_config, origin, path.stem)
    trainer = TrainerConfig.from_settings(composed["trainer"], {})
    build_dataclass(MetricsConfig, composed["metrics"], "metrics")
    output = build_dataclass(OutputConfig, composed["output"], "output")
    clip_config = build_dataclass(ClipConfig, composed["clip"], "clip")
    clip = open_clip(clip_config) if clip_config.path != DEMO or "clip.path" in typed else None
    codes, frame_ids = _select_frames(codes, clip, clip_config, path)
    family = build_dataclass(FamilyConfig, composed["family"], "family")
    generator = _load_generator(family, trainer)
    if file := find_result(path):
        result = ResultFile.read(file)
        _check_neighbours(result, slice(frame_ids[0], frame_ids[-1] + 1) if clip is None else slice(None))
        _check_generator(result, generator)
    codes = _in_declared_shape(codes, generator, family.name, path)
    check_folder(Path(output.cache))

    source = None if clip is None else lambda adapted: _resized(clip, adapted)
    fps = clip.fps if clip else (clip_config.fps or FOLDER_FPS) / clip_config.stride
    cache = Cache(Path(output.cache))
    method = build_method(generator, codes, own_config, origin, source, None, frame_ids, fps, path.stem, cache)
    with claim_folder(folder, named_inputs(config)) as claim:
        claim.reserve(*REPORT)
        with (
            explain_memory(trainer.name, has_own_codes=True),
            RunLog(method.settings.logger, claim.staging, method.settings.composed) as run_log,
        ):
            outcome = method.run(run_log)
            report = report_of(outcome, path.stem, fps, steps=cache.records, source=str(clip.source if clip else path))
            files = claim.publish(write_outcome(claim.staging, outcome, report))
            outcome.log(run_log, outcome.metrics, files)
    point_latest(folder, Path(output.root))
    print_metrics(report)
    print(f"video: {files['side_by_side']}\nreport: {folder / 'report.html'}")
    return run_log.last_values


def _select_frames(codes: Tensor, clip: Clip | None, config: ClipConfig, path: Path) -> tuple[Tensor, np.ndarray]:
    """Return the codes of the frames that the settings select, and their ids.

    The file has a code for each selected frame of the clip, or for each of all its frames.
    """
    if clip is None:
        ids = np.array(config.frame_ids(np.arange(len(codes)) / (config.fps or FOLDER_FPS)), int)
        if len(ids) < 2:
            finding = f"clip.start, clip.end and clip.stride leave {len(ids)} of {len(codes)} codes"
            raise ConfigError("codes", finding, "select two frames or more")
        return codes[ids.tolist()], ids
    if len(codes) == len(clip.frames):
        return codes, clip.frame_ids
    if len(codes) != count_frames(config):
        finding = f"{path} has {len(codes)} codes, but the clip has {len(clip.frames)} frames"
        raise InputError("codes", finding, "give one code for each frame, or set clip.start and clip.end")
    return codes[clip.frame_ids], clip.frame_ids


def _check_generator(result: ResultFile, generator: nn.Module) -> None:
    """Raise InputError unless a generator is the one with which the codes of a run's result render that run's video."""
    if not result.is_rendered_by(generator):
        setting = shlex.quote(f"family.generator={result.path}")
        remedy = f"add {setting}" if result.header["generator"] else "tempcons.load(FOLDER, generator) returns it"
        finding = f"the codes in {result.path} render their video only with the tuned generator of their run"
        raise InputError("codes", finding, f"{remedy}; for another generator, save them as a plain array")


def _check_neighbours(result: ResultFile, selected: slice) -> None:
    """Raise InputError if frames are missing between the selected codes of a run's result."""
    gaps = np.diff(result.header["frame_ids"][selected])
    stride = used_settings(result.path.parent).get("clip", {}).get("stride") or gaps.min()
    if gaps.max() > stride:
        finding = f"the run of {result.path} has left frames out, so its codes aren't neighbours"
        raise InputError("codes", finding, "repeat that run with phase=both, which stores all frames")


def _load_generator(family: FamilyConfig, trainer: TrainerConfig) -> nn.Module:
    if isinstance(family.generator, Component):
        return build_module(family.generator)
    fetch_packaged(family.official_weights(None))
    return load_family_generator(family, torch.device("cuda" if trainer.uses_gpu else "cpu"))[0]


def _in_declared_shape(codes: Tensor, generator: Any, family: str, path: Path) -> Tensor:
    """Return the codes in the shape that the generator declares, if it does; InputError if they don't fit."""
    is_ours = isinstance(generator, ImageGenerator)
    given = tuple(codes.shape[1:])
    shape = (generator.n_latent, generator.style_dim) if is_ours else tuple(getattr(generator, "code_shape", given))
    if (fitting := in_shape(codes, shape)) is None:
        finding = f"each code in {path} has the shape {given}, but family={family} reads {shape}"
        raise InputError("codes", finding, "choose the family of the generator that they were made for")
    return fitting


def _resized(clip: Clip, generator: ImageGenerator) -> Tensor:
    """Return the clip's frames (T, 3, H, W) at the size of the generator's images."""
    size = generator.image_size if isinstance(generator, ModuleGenerator) else (generator.size, generator.size)
    height, width = clip.frames.size
    if abs(height * size[1] / (width * size[0]) - 1) > MAX_STRETCH:
        finding = f"the clip is {width}x{height} px, but the generator's images are {size[1]}x{size[0]}"
        raise InputError("clip", finding, "give the frames that the codes were made from, cropped in the same way")
    images = (to_images(frame) for frame in clip.frames.stream())
    return torch.cat([F.interpolate(image, size, mode="bilinear", antialias=True) for image in images])
