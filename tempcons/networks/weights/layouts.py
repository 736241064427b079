"""Recognise the network in a checkpoint by its tensor names, and convert them to this package's names."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from torch import Tensor

from tempcons.errors import WeightsError
from tempcons.networks.weights.pickles import Placeholder, as_tensor

State = dict[str, Tensor]

GENERATOR, RAFT, MAPPER = "stylegan2", "raft", "styleclip-mapper"
E4E, RESTYLE_PSP, RESTYLE_E4E = "e4e", "restyle-psp", "restyle-e4e"
TRANSFORMER, CLIP, SIGLIP = "latent-transformer", "clip", "siglip-text"
TRUNK, COMPONENTS, TENSOR = "image-features", "ganspace", "tensor"
AUTHORS_RAFT_SMALL, AUTHORS_RAFT_LARGE = "raft-small-original", "raft-large-original"
MOBILE_GENERATOR, RESULT = "mobilestylegan", "a run's result"
# For each network, the name of a tensor that only it has.
SIGNATURE_KEYS = {
    "conv1.conv.modulation.weight": GENERATOR,
    "blocks.0.conv1.spatial": MOBILE_GENERATOR,
    "codes.varies": RESULT,
    "latlayer1.weight": E4E,
    "feature_encoder.convnormrelu.0.weight": RAFT,
    "update_block.gru.convz.weight": AUTHORS_RAFT_SMALL,
    "update_block.gru.convz1.weight": AUTHORS_RAFT_LARGE,
    "course_mapping.mapping.1.weight": MAPPER,
    "medium_mapping.mapping.1.weight": MAPPER,
    "fine_mapping.mapping.1.weight": MAPPER,
    "dense.0.weight": TRANSFORMER,
    "visual.conv1.weight": CLIP,
    "text.token_embedding.weight": SIGLIP,
    "features.0.weight": TRUNK,
    "comp": COMPONENTS,
    "": TENSOR,
}
# ReStyle's two encoders have the same tensors.
RESTYLE_TYPES = {"BackboneEncoder": RESTYLE_PSP, "ProgressiveBackboneEncoder": RESTYLE_E4E}
# Where training scripts keep the generator. Its moving average comes first, because it renders better.
GENERATOR_KEYS = ("g_ema", "G_ema", "generator_ema", "generator", "G", "g", "netG", "model", "model_state_dict")
NETWORK_KEYS = (*GENERATOR_KEYS, "params")  # where they keep any network
RAFT_KINDS = (RAFT, AUTHORS_RAFT_SMALL, AUTHORS_RAFT_LARGE)


@dataclass(frozen=True)
class Checkpoint:
    """Contents of a weights file."""

    kind: str  # which network it is, one of the names above
    state: State  # its tensors, without prefixes
    # the generator's tensors; for encoders and mappers, those of the generator that they were trained with
    generator: State = field(default_factory=dict)
    latent_avg: Tensor | None = None  # mean code, (D,) or (L, D)
    options: dict[str, Any] = field(default_factory=dict)  # settings stored with it

    @property
    def resolution(self) -> int | None:
        """The image size in px of the generator that the file contains or belongs to, if known."""
        if self.generator:
            return generator_settings(self.generator)["size"]
        rows = count_layers(self.state, r"(?:styles|dense)\.")
        return size_for_rows(rows) if rows else self.options.get("stylegan_size")


def size_for_rows(rows: int) -> int:
    """Return the side in px of the StyleGAN2 whose codes have this many rows: 1024 for 18."""
    return 2 ** (rows // 2 + 1)


def recognise(root: Any) -> Checkpoint:
    """Find out which network a file's contents belong to.

    Raises:
        WeightsError: the network is not supported.
    """
    if is_array(root):
        return Checkpoint(TENSOR, {"": as_tensor(root)})
    if isinstance(root, Placeholder):
        root = {"G_ema": root}
    mean = None if root.get("latent_avg") is None else as_tensor(root["latent_avg"])
    if "state_dict" in root:  # an encoder or a mapper, saved with its generator ("decoder") and options
        state = tensors(root["state_dict"])
        options = root.get("opts")
        if not any(key.startswith(("encoder.", "mapper.")) for key in state) and (generator := _find_generator(state)):
            return recognise({"g_ema": generator, "latent_avg": mean})
        options = (options.state if isinstance(options, Placeholder) else options) or {}
        network = with_prefix(state, "encoder.") or with_prefix(state, "mapper.") or _find_raft(state) or state
        kind = RESTYLE_TYPES.get(options.get("encoder_type", "")) or _detect_kind(network)
        return Checkpoint(kind, network, with_prefix(state, "decoder."), mean, options)
    network = next((root[key] for key in NETWORK_KEYS if root.get(key) is not None and not is_array(root[key])), root)
    if isinstance(network, Placeholder):
        state = module_state(network)
        options = network.args[0]["state"].get("_init_kwargs", {})
    else:
        state = tensors({key: value for key, value in network.items() if key != "latent_avg"})
        options = {}
        state = _find_generator(state) or _find_raft(state) or state
    if "synthesis.b4.const" in state:
        mean = state.get("mapping.w_avg", mean)
        state = from_nvidia(state)
    kind = _detect_kind(state)
    return Checkpoint(kind, state, state if kind == GENERATOR else {}, mean, options)


def is_array(value: Any) -> bool:
    """Whether a value of a file is a tensor or a pickled NumPy array."""
    return isinstance(value, Tensor) or (isinstance(value, Placeholder) and value.name.endswith("_reconstruct"))


def arrays_in(contents: Mapping[str, Any]) -> State:
    """Return the arrays of a mapping, without single numbers and other notes that were saved with them."""
    return {key: as_tensor(value) for key, value in contents.items() if is_array(value) and as_tensor(value).ndim}


def _find_generator(state: State) -> State:
    """Return the generator in a state dict, where it may be a submodule, as in Lightning; empty if there is none."""
    candidates = (state, *(tensors(with_prefix(state, f"{key}.")) for key in GENERATOR_KEYS))
    return next(
        (part for part in candidates if part.keys() & {"conv1.conv.modulation.weight", "synthesis.b4.const"}), {}
    )


def _find_raft(state: State) -> State:
    """Return the RAFT in a state dict, where it may be a submodule of any name; empty if there is none.

    Raises:
        WeightsError: there are several.
    """
    signatures = [key for key, kind in SIGNATURE_KEYS.items() if kind in RAFT_KINDS]
    prefixes = [key.removesuffix(signature) for key in state for signature in signatures if key.endswith(signature)]
    if len(prefixes) > 1:
        raise WeightsError("weights", f"several RAFT networks ({', '.join(prefixes)})", "save the state dict of one")
    return with_prefix(state, prefixes[0]) if prefixes else {}


def _detect_kind(state: State) -> str:
    kind = next((kind for key, kind in SIGNATURE_KEYS.items() if key in state), None)
    if kind is None and len(state) == 1 and "." not in next(iter(state)):  # a named array, not a layer's weight
        return TENSOR
    if kind is None:
        examples = ", ".join(sorted(state)[:3])
        raise WeightsError("weights", f"{len(state)} tensors of no supported network ({examples}, ...)")
    return kind


def tensors(state: Mapping[str, Any]) -> State:
    """Convert a mapping's values to tensors, and strip the prefixes of DataParallel and torch.compile from its keys."""
    return {re.sub(r"^((module|_orig_mod)\.)+", "", key): as_tensor(value) for key, value in state.items()}


def with_prefix(state: State, prefix: str) -> State:
    """Return the tensors whose names start with ``prefix``, with the prefix removed."""
    return {key.removeprefix(prefix): value for key, value in state.items() if key.startswith(prefix)}


def count_layers(state: State, name: str) -> int:
    """Count the layers whose names start with the pattern ``name`` followed by a number."""
    matches = (re.match(rf"{name}(\d+)\.", key) for key in state)
    return len({match[1] for match in matches if match})


def module_state(module: Placeholder) -> State:
    """Collect the state dict of one of NVIDIA's pickled networks."""
    attributes = module.args[0]["state"]
    direct = {**attributes["_parameters"], **attributes["_buffers"]}
    state = {key: as_tensor(value) for key, value in direct.items() if value is not None}
    for name, part in attributes["_modules"].items():
        state |= {f"{name}.{key}": value for key, value in module_state(part).items()}
    return state


def from_nvidia(state: State) -> State:
    """Convert NVIDIA's generator to the names and shapes of the PyTorch port, which all other projects use.

    The port keeps the gain of the zero insertion in its filters; NVIDIA applies it when they are called.
    """
    ported = {"input.input": state["synthesis.b4.const"][None]}
    for index in range(count_layers(state, r"mapping\.fc")):
        layer = with_prefix(state, f"mapping.fc{index}.")
        ported |= {f"style.{index + 1}.{name}": value for name, value in layer.items()}
    noises = 0
    for block in range(count_layers(state, r"synthesis\.b")):  # the blocks render 4 px, 8 px, and so on
        part = with_prefix(state, f"synthesis.b{2 ** (block + 2)}.")
        convs = {f"conv{i}": f"convs.{2 * block - 2 + i}" for i in (0, 1)} if block else {"conv1": "conv1"}
        rgb = f"to_rgbs.{block - 1}" if block else "to_rgb1"
        for source, target in (convs | {"torgb": rgb}).items():
            ported[f"{target}.conv.weight"] = part[f"{source}.weight"][None]
            ported[f"{target}.conv.modulation.weight"] = part[f"{source}.affine.weight"]
            ported[f"{target}.conv.modulation.bias"] = part[f"{source}.affine.bias"]
        for source, target in convs.items():
            ported[f"{target}.activate.bias"] = part[f"{source}.bias"]
            ported[f"{target}.noise.weight"] = part[f"{source}.noise_strength"][None]
            ported[f"noises.noise_{noises}"] = part[f"{source}.noise_const"][None, None]
            noises += 1
        ported[f"{rgb}.bias"] = part["torgb.bias"].reshape(1, -1, 1, 1)
        if block:
            ported[f"{convs['conv0']}.conv.blur.kernel"] = 4 * part["conv0.resample_filter"]
            ported[f"{rgb}.upsample.kernel"] = 4 * part["resample_filter"]
    return ported


def generator_settings(state: State) -> dict[str, Any]:
    """Infer the arguments of :class:`tempcons.networks.stylegan2.Generator` from the shapes of its tensors."""
    last_of_blocks = [f"convs.{index}" for index in range(1, count_layers(state, r"convs\."), 2)]
    convs = [state[f"{name}.conv.weight"] for name in ("conv1", *last_of_blocks)]
    return {
        "size": 2 ** (len(convs) + 1),
        "style_dim": state["conv1.conv.modulation.weight"].shape[1],
        "n_mlp": count_layers(state, r"style\."),
        "channels": {2 ** (i + 2): weight.shape[1] for i, weight in enumerate(convs)},
        "z_dim": state["style.1.weight"].shape[1],
    }
