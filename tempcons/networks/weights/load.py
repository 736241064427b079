"""Load networks from files, in float32 and evaluation mode. Sizes are inferred from the tensors, which must all fit.

All functions raise a WeightsError that names the file if it is missing, damaged, refused or of another network, or if a
package that it needs is not installed.
"""

import logging
import zipfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np
import torch
from safetensors.torch import load_file
from torch import Tensor, nn

from tempcons.errors import WeightsError
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.mapper import LevelsMapper
from tempcons.networks.weights import layouts
from tempcons.networks.weights.assets import load_asset
from tempcons.networks.weights.layouts import Checkpoint, State, count_layers, generator_settings, recognise
from tempcons.networks.weights.pickles import as_tensor, read_pickle
from tempcons.networks.weights.raft_names import to_torchvision

if TYPE_CHECKING:  # each loader imports its own network, so that a caller loads only those that it uses
    from torchvision.models.optical_flow import RAFT

    from tempcons.networks.clip import TextImageModel
    from tempcons.networks.encoders import PretrainedEncoder
    from tempcons.networks.latent_transformer import LatentTransformerNetwork
    from tempcons.networks.stylegan2 import Generator

MAX_NPZ_BYTES = 2 << 30  # unpacked; the largest supported network has about half of that
USES_OF_RESULT = "give it as family.generator or as codes, or read its folder with tempcons.load"
# The kinds of checkpoints that contain a StyleGAN2.
WITH_GENERATOR = (layouts.GENERATOR, layouts.E4E, layouts.RESTYLE_PSP, layouts.RESTYLE_E4E, layouts.MAPPER)


@dataclass(frozen=True)
class LoadedGenerator:
    """A generator, its mean code (D,) if the file has one, and manifest records of packaged weights in it."""

    generator: FaceGenerator
    latent_avg: Tensor | None
    files: Sequence[dict[str, str]] = ()


@contextmanager
def explain_read_errors(path: Path) -> Iterator[None]:
    """Turn any error into a WeightsError that names the file; a damaged file can raise nearly any exception."""
    try:
        yield
    except WeightsError as error:
        raise WeightsError(error.stage, f"{path}: {error.what}", error.hint or "choose another file") from error
    except Exception as error:
        reason = " ".join(f"{type(error).__name__} {error}".split())[:200]
        finding = f"{path}: damaged, or of another network ({reason})"
        raise WeightsError("weights", finding, "save or get it again") from error


def read_file(path: Path) -> Any:
    """Read a weights file without executing any of it; pickled networks become placeholders."""
    if not path.is_file():
        raise WeightsError("weights", "no such file", "check the path, or see python -m tempcons weights list")
    with path.open("rb") as file:
        start = file.read(64)
    if not start or start.lstrip().startswith(b"<"):
        raise WeightsError("weights", "a web page instead of weights" if start else "an empty file", "get it again")
    if path.suffix == ".npy" and b"'|O'" in start:  # the header names the type of Python's objects
        remedy = "if you trust it, convert it with torch.save(numpy.load(FILE, allow_pickle=True).tolist(), 'new.pt')"
        raise WeightsError("weights", "pickled objects, which could run code", remedy)
    if path.suffix == ".npy":  # memory-mapped, so that a corrupt header can't allocate memory
        return torch.from_numpy(np.array(np.load(path, mmap_mode="r", allow_pickle=False)))
    if path.suffix == ".npz":
        return read_npz(path)
    is_safetensors = start[8:9] == b"{"  # a header in JSON, after its length
    return load_file(path) if is_safetensors else read_pickle(path)


def read_npz(path: Path) -> State:
    """Read the arrays of numbers in a file of ``numpy.savez``."""
    with zipfile.ZipFile(path) as archive:
        if sum(member.file_size for member in archive.infolist()) > MAX_NPZ_BYTES:
            raise WeightsError("weights", f"more than {MAX_NPZ_BYTES >> 30} GB of arrays", "save only the weights")
    with np.load(path, allow_pickle=False) as arrays:
        return {name: torch.from_numpy(array) for name, array in arrays.items() if array.dtype.kind in "fiub"}


def inspect(path: Path) -> Checkpoint:
    """Read a weights file, and recognise its network."""
    with explain_read_errors(path):
        return recognise(read_file(path))


@contextmanager
def open_checkpoint(path: Path, *kinds: str, size: int | None = None) -> Iterator[Checkpoint]:
    """Read a file of one of ``kinds`` for a generator of ``size`` px; errors inside the block name the file.

    Networks created inside the block are on the meta device until :func:`load_into` gives them their weights.
    """
    with explain_read_errors(path):
        contents = recognise(read_file(path))
        if contents.kind not in kinds:
            remedy = USES_OF_RESULT if contents.kind == layouts.RESULT else ""
            raise WeightsError("weights", f"holds {contents.kind}, not {' or '.join(kinds)}", remedy)
        if size is not None and contents.resolution not in (None, size):
            raise WeightsError("weights", f"made for {contents.resolution} px, this run needs {size} px")
        with torch.device("meta"):
            yield contents


def load_into[Network: nn.Module](network: Network, state: State) -> Network:
    """Load weights into a network on the meta device; PyTorch reports missing, unexpected and misshapen tensors."""
    network.to_empty(device="cpu").load_state_dict(state)
    return network.eval()


def build_generator(contents: Checkpoint) -> Generator:
    """Build the generator that a checkpoint contains."""
    from tempcons.networks.stylegan2 import Generator

    clamp = contents.options.get("synthesis_kwargs", {}).get("conv_clamp")
    return load_into(Generator(**generator_settings(contents.generator), conv_clamp=clamp), contents.generator)


def load_generator(path: Path, size: int | None = None) -> LoadedGenerator:
    """Load StyleGAN2 for ``size`` px from any supported layout, including checkpoints of encoders and mappers."""
    with open_checkpoint(path, *WITH_GENERATOR, size=size) as contents:
        return generator_in(contents)


def generator_in(contents: Checkpoint) -> LoadedGenerator:
    """Build a checkpoint's StyleGAN2, and return it with its mean code."""
    generator = build_generator(contents)
    mean = contents.latent_avg
    if mean is not None:  # stored once, or for each row of the codes
        mean = mean.reshape(-1, generator.style_dim)[0].float()
    return LoadedGenerator(generator, mean)


def load_mobile_generator(path: Path, size: int) -> LoadedGenerator:
    """Load MobileStyleGAN for ``size`` px from the wheel of the package ``random-face``."""
    from tempcons.networks.weights.openvino import generator_from_package

    with explain_read_errors(path):
        generator = generator_from_package(path, size)
    head = load_asset("head", "head")
    generator.head.load_state_dict(head.tensors)
    return LoadedGenerator(generator, generator.mean_code(), [head.record])


def load_encoder(path: Path, size: int | None = None) -> PretrainedEncoder:
    """Load e4e, ReStyle-pSp or ReStyle-e4e, for a generator of ``size`` px."""
    from tempcons.networks.encoders import ITERATIONS, E4EEncoder, PretrainedEncoder, ReStyleEncoder

    with open_checkpoint(path, layouts.E4E, layouts.RESTYLE_PSP, layouts.RESTYLE_E4E, size=size) as contents:
        if contents.latent_avg is None:
            raise WeightsError("weights", "no latent_avg, which the encoder's codes are relative to")
        rows = count_layers(contents.state, r"styles\.")
        dim = len(contents.state["styles.0.linear.weight"])
        mean = contents.latent_avg.float().reshape(-1, dim).expand(rows, dim).clone()
        if contents.kind == layouts.E4E:
            return PretrainedEncoder(load_into(E4EEncoder(layouts.size_for_rows(rows), dim), contents.state), mean)
        restyle = ReStyleEncoder(rows, contents.kind == layouts.RESTYLE_E4E, dim)
        # Its files have tensors that the encoder doesn't use.
        state = {key: contents.state[key] for key in restyle.state_dict() if key in contents.state}
        iterations = int(contents.options.get("n_iters_per_batch", ITERATIONS))
        return PretrainedEncoder(load_into(restyle, state), mean, build_generator(contents), iterations)


def load_mapper(path: Path, n_latent: int) -> LevelsMapper:
    """Load StyleCLIP's levels mapper for codes of ``n_latent`` rows; levels that the file lacks are off."""
    with open_checkpoint(path, layouts.MAPPER, size=layouts.size_for_rows(n_latent)) as contents:
        levels = {key.partition(".")[0] for key in contents.state}
        dim = len(next(iter(contents.state.values())))
        return load_into(LevelsMapper(dim, n_latent, levels), contents.state)


def load_raft(path: Path) -> RAFT:
    """Load RAFT, large or small, from a file of torchvision or of RAFT's authors."""
    from torchvision.models.optical_flow import raft_large, raft_small

    with open_checkpoint(path, *layouts.RAFT_KINDS) as contents:
        for name, tensor in contents.state.items():
            if not tensor.isfinite().all():
                remedy = "its training may have diverged; choose an earlier checkpoint"
                raise WeightsError("weights", f"{name} has numbers that are not finite", remedy)
        state = contents.state if contents.kind == layouts.RAFT else to_torchvision(contents.state)
        is_large = "mask_predictor.conv.weight" in state
        return load_into((raft_large if is_large else raft_small)(weights=None), state)


def load_latent_transformer(path: Path) -> LatentTransformerNetwork:
    """Load one attribute's latent transformer."""
    from tempcons.networks.latent_transformer import LatentTransformerNetwork

    with open_checkpoint(path, layouts.TRANSFORMER) as contents:
        rows = count_layers(contents.state, r"dense\.")
        dim = len(contents.state["dense.0.weight"])
        return load_into(LatentTransformerNetwork(rows, dim), contents.state)


def load_clip(path: Path) -> TextImageModel:
    """Load OpenAI's CLIP, ViT-B/32 or ViT-B/16, and the prompts for ImageNet's classes, which StyleGAN-NADA uses."""
    from tempcons.networks.clip import TextImageModel, require_package

    with explain_read_errors(path):
        require_package()
        import open_clip

        patch = recognise(read_file(path)).state["visual.conv1.weight"].shape[-1]
        disabled = logging.root.manager.disable
        logging.disable(max(disabled, logging.INFO))  # it reports each of its steps to the root logger
        try:
            network = open_clip.create_model(f"ViT-B-{patch}", pretrained=str(path), force_quick_gelu=True)
        finally:
            logging.disable(disabled)
        return TextImageModel(network, open_clip.SimpleTokenizer(), open_clip.OPENAI_IMAGENET_TEMPLATES)


def load_state_dict(path: Path) -> State:
    """Load a dictionary of tensors, whatever it belongs to."""
    with explain_read_errors(path):
        return layouts.tensors(read_file(path))


def load_tensor(path: Path) -> Tensor:
    """Load finite numbers as float32 from a file with one array, named or not: .npy, .npz, .pt, .safetensors."""
    with explain_read_errors(path):
        contents = read_file(path)
        if isinstance(contents, dict):
            arrays = layouts.arrays_in(contents)
            if len(arrays) != 1:
                finding = f"{len(arrays)} arrays ({', '.join(map(str, list(arrays)[:6]))}) where one was expected"
                raise WeightsError("weights", finding, "save the direction in a file of its own")
            [contents] = arrays.values()
        tensor = as_tensor(contents).float()
        if not tensor.isfinite().all():
            raise WeightsError("weights", "numbers that are not finite")
        return tensor


def check_code_shape(
    network: ImageGenerator | LevelsMapper | LatentTransformerNetwork, base: ImageGenerator, path: Path
) -> None:
    """Raise WeightsError unless a network takes codes of the same shape as the family's generator."""
    if (network.n_latent, network.style_dim) != (base.n_latent, base.style_dim):
        finding = f"{path} is for codes of {network.n_latent}x{network.style_dim}"
        raise WeightsError("edit", finding, f"the generator reads {base.n_latent}x{base.style_dim}")
