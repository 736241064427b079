"""Load an edit and its weights as a function of codes and generator."""

import copy
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import torch
from torch import Tensor

from tempcons.cache import hash_file
from tempcons.editing import directions, words
from tempcons.editing.config import STYLE_CLIP, EditConfig
from tempcons.errors import ConfigError, WeightsError, near_names
from tempcons.family import Family, Records
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.latent_transformer import EDITED_ROWS, LatentTransformer
from tempcons.networks.linear_probes import LinearProbes
from tempcons.networks.mapper import LevelsMapper
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.settings.frame_filter import FrameFilter
from tempcons.styles.file import Style, decode_style, is_style_file, read_style
from tempcons.weights import registry
from tempcons.weights.assets import Asset, load_asset
from tempcons.weights.load import load_clip, load_generator, load_latent_transformer, load_mapper, load_tensor

# Directions that add an attribute, and the asset with that attribute's linear probes.
PROBE_ASSETS = {"eyeglasses": "glasses", "sunglasses": "glasses", "beard": "beard"}


@dataclass(frozen=True)
class Edit:
    """An edit at a fixed strength, with the records of the weights that it reads.

    ``apply`` maps codes (T, L, D) and the clip's generator to the edited ones. It changes neither in place.
    """

    apply: Callable[[Tensor, FaceGenerator], tuple[Tensor, FaceGenerator]]
    files: Records
    frame_filter: FrameFilter | None = None  # of a style that has one


def load_edit(config: EditConfig, family: Family, trained: Asset | None = None) -> Edit:
    """Load a single edit from its files, or from the result of :func:`~tempcons.editing.text.train_towards_text`.

    Raises:
        WeightsError: a file is missing, damaged, or made for another generator.
    """
    source = config.source_for(family.name)
    strength = config.strength * source.strength
    if source.kind in ("style", "style_text"):
        styles, files = load_style_direction(config, family)
        return Edit(lambda codes, generator: (codes, directions.shift_styles(generator, styles, strength)), files)
    if source.kind == "checkpoint" and not (config.file and is_style_file(Path(config.file))):
        path, files = find_weights(config, family)
        adapted = load_generator(path, family.size).generator.requires_grad_(False)
        check_code_shape(adapted, family.generator, path)
        return Edit(lambda codes, generator: (codes, blend_generators(family.generator, adapted, strength)), files)
    if config.domain == "out":
        style = load_style(config, family, trained)
        return Edit(
            lambda codes, generator: (codes, add_difference(generator, style, strength)),
            [style.record],
            style.frame_filter,
        )
    if source.kind == "direction" and source.weights in PROBE_ASSETS and isinstance(family.generator, MobileStyleGAN):
        return replace_attribute(config, family)
    change, files = load_change(config, family, trained)
    return Edit(lambda codes, generator: (add_change(codes, strength * change(codes), generator), generator), files)


def load_style(config: EditConfig, family: Family, trained: Asset | None) -> Style:
    """Load the style that was just trained, or else the user's file, or else the bundled one."""
    if trained is None and config.file is not None:
        return read_style(Path(config.file), family.name)
    asset = trained or load_asset(config.source_for(family.name).weights, "generator_difference")
    return decode_style(asset, family.name)


def replace_attribute(config: EditConfig, family: Family) -> Edit:
    """Add or remove glasses or a beard, after first removing the face's own in proportion to the strength.

    Every frame therefore gets the same attribute, and a person who already has one gets it replaced. Adding it on top
    would double it and break the image.
    """
    source, (direction, files) = config.source_for(family.name), load_direction(config, family)
    asset, strength = load_asset(PROBE_ASSETS[source.weights]), config.strength * source.strength
    remove_attribute, weight = LinearProbes(**asset.tensors), min(1.0, abs(config.strength))

    def apply(codes: Tensor, generator: FaceGenerator) -> tuple[Tensor, FaceGenerator]:
        reduced = codes + min(strength, 0.0) * direction
        edited = torch.lerp(reduced, remove_attribute(reduced), weight) + max(strength, 0.0) * direction
        return add_change(codes, edited - codes, generator), generator

    return Edit(apply, [*files, asset.record])


def add_change(codes: Tensor, change: Tensor, generator: FaceGenerator) -> Tensor:
    """Add a change to codes (T, L, D). A last row that the network doesn't read is kept, as the clip's noise is."""
    edited = codes + change
    if generator.spare_row:
        edited[:, -1] = codes[:, -1]
    return edited


def find_weights(config: EditConfig, family: Family) -> tuple[Path, Records]:
    """Return the path and the record of the edit's download, or of the user's own file."""
    source = config.source_for(family.name)
    if source.weights and not config.has_own_style:
        return registry.require([source.weights])[source.weights], [registry.record(source.weights)]
    if config.file is None:
        raise ConfigError("edit", f"{config.name} has no weights", "set edit.file to a path")
    path = Path(config.file)
    record = {"name": path.name, "kind": source.kind, "sha256": hash_file(path)}
    return path, [record | {"licence": "the user's own", "card": str(path)}]


def load_direction(config: EditConfig, family: Family) -> tuple[Tensor, Records]:
    """Load a direction (L, D) in W+ that is zero outside ``edit.rows``."""
    source, files = config.source_for(family.name), []
    if source.kind == "sefa":
        direction = directions.sefa_direction(family.generator, config.component, config.rows)
    elif source.weights and source.weights not in registry.entries():
        asset = load_asset("directions", "directions")
        if source.weights not in asset.tensors:
            raise WeightsError("edit", f"no direction {source.weights!r}", near_names(source.weights, asset.tensors))
        direction, files = asset.tensors[source.weights], [asset.record]
    else:
        path, files = find_weights(config, family)
        is_component = source.kind == "ganspace"
        direction = directions.ganspace_direction(path, config.component) if is_component else load_tensor(path)
    return directions.to_w_plus(direction, family.generator, config.rows), files


def load_style_direction(config: EditConfig, family: Family) -> tuple[Tensor, Records]:
    """Load a direction (S,) in style space: the user's own, or StyleCLIP's global direction between two prompts."""
    path, files = find_weights(config, family)
    array = load_tensor(path)
    if config.source_for(family.name).kind == "style":
        return array, files
    clip = load_clip(registry.require([STYLE_CLIP])[STYLE_CLIP])
    text = clip.text(config.target) - clip.text(config.source)
    std = directions.style_std(family.generator)
    if array.shape != (len(std), len(text)):
        hint = f"{(len(std), len(text))} expected"
        raise WeightsError("edit", f"{path} has shape {tuple(array.shape)}", hint)
    return directions.global_direction(array, text, config.threshold, std), [*files, registry.record(STYLE_CLIP)]


def load_change(
    config: EditConfig, family: Family, trained: Asset | None
) -> tuple[Callable[[Tensor], Tensor], Records]:
    """Return a function from codes (T, L, D) to the change that the edit adds at strength 1, and its records."""
    generator, kind = family.generator, config.source_for(family.name).kind
    if kind in ("direction", "ganspace", "sefa"):
        direction, files = load_direction(config, family)
        return lambda codes: direction, files
    if kind == "words":
        return words.load_change(config.source, config.target, config.strength < 0)
    if trained is not None:
        mapper = LevelsMapper(generator.style_dim, generator.n_latent)
        mapper.load_state_dict(trained.tensors)
        return mapper.eval(), [trained.record]
    path, files = find_weights(config, family)
    network = load_mapper(path, generator.n_latent) if kind == "mapper" else load_latent_transformer(path)
    check_code_shape(network, generator, path)
    if isinstance(network, LevelsMapper):
        return network, files
    return lambda codes: network(codes, codes.new_ones(len(codes)), EDITED_ROWS) - codes, files


def check_code_shape(
    network: FaceGenerator | LevelsMapper | LatentTransformer, base: FaceGenerator, path: Path
) -> None:
    """Raise WeightsError unless a network takes codes of the same shape as the family's generator."""
    if (network.n_latent, network.style_dim) != (base.n_latent, base.style_dim):
        finding = f"{path} is for codes of {network.n_latent}x{network.style_dim}"
        raise WeightsError("edit", finding, f"the generator reads {base.n_latent}x{base.style_dim}")


def add_difference(generator: FaceGenerator, asset: Asset | Style, strength: float) -> FaceGenerator:
    """Return a copy of the clip's generator, plus the weight differences between an adapted generator and the base.

    This keeps what the clip's generator has learned about the person. Source: Wu et al., "StyleAlign", ICLR 2022.
    """
    edited = copy.deepcopy(generator)
    state = edited.state_dict()
    changes = (asset if isinstance(asset, Style) else decode_style(asset)).differences
    if unknown := sorted(name for name in changes if name not in state or state[name].shape != changes[name].shape):
        raise WeightsError(
            "edit",
            f"{asset.record['name']} changes unknown layers: {', '.join(unknown[:3])}",
            "learn it for this generator",
        )
    for name, value in changes.items():
        state[name].add_(strength * value)
    return edited


def blend_generators(base: FaceGenerator, adapted: FaceGenerator, strength: float) -> FaceGenerator:
    """Interpolate or extrapolate the weights from ``base`` (strength 0) to ``adapted`` (strength 1).

    Raises:
        WeightsError: their layers differ in width, so only strength 1 is possible.
    """
    if strength == 1:
        return adapted
    if base.channels != adapted.channels:
        raise WeightsError("edit", "the adapted generator's layers differ from the base's", "set edit.strength=1")
    blended, state = copy.deepcopy(adapted), base.state_dict()
    for name, value in blended.state_dict().items():
        value.lerp_(state[name].to(value), 1 - strength)
    return blended
