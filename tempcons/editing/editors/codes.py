"""Editors that change the latent codes."""

from abc import abstractmethod
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

from tempcons.base.settings.typed import Count
from tempcons.consistency.edited_video import ALL_LEVELS
from tempcons.editing.editor import Edit, Editor
from tempcons.editing.editor_settings import FileEditor, TrainedEditor

if TYPE_CHECKING:
    from torch import Tensor

    from tempcons.networks.context import Context
    from tempcons.networks.family import Family, Records

    Change = tuple[Callable[[Tensor], Tensor], Records]


class CodeEditor(Editor):
    """An editor that adds a change to the codes, in proportion to the strength."""

    @abstractmethod
    def change(self, family: Family, is_reversed: bool) -> Change:
        """Return a function from codes (T, L, D) to their change at strength 1, and the records of its weights."""

    def load(self, family: Family, strength: float) -> Edit:
        from tempcons.networks.mapper import LEVEL_KEYS, LevelsMapper

        change, files = self.change(family, strength < 0)
        edit = Edit(lambda codes, generator: (codes + strength * change(codes), generator), files)
        if not isinstance(change, LevelsMapper):
            return edit
        return replace(edit, mapper_levels=tuple(level for level in ALL_LEVELS if LEVEL_KEYS[level] in change.levels))


@dataclass(frozen=True, kw_only=True)
class Direction(FileEditor, CodeEditor):
    """A direction in W+, such as InterFaceGAN's. A bundled one for glasses or a beard replaces the person's own."""

    rows: list[int] | None = None  # the rows of W+ that the edit moves; None for all
    strength: float = 1.0  # the edit's usual strength, at which the person's own glasses or beard are fully removed

    def change(self, family: Family, is_reversed: bool) -> Change:
        from tempcons.editing.directions import bundled_direction, to_w_plus
        from tempcons.networks.weights.load import load_tensor

        if self.is_bundled:
            direction, files = bundled_direction(self.weights)
        else:
            path, files = self.find_weights()
            direction = load_tensor(path)
        direction = to_w_plus(direction, family.generator, self.rows)
        return lambda codes: direction, files

    def load(self, family: Family, strength: float) -> Edit:
        from tempcons.editing.attributes import PROBE_ASSETS, replace_attribute
        from tempcons.networks.mobile_stylegan import MobileStyleGAN

        # The probes were fitted to MobileStyleGAN.
        if self.weights not in PROBE_ASSETS or not isinstance(family.generator, MobileStyleGAN):
            return super().load(family, strength)
        removal = min(1.0, abs(strength / (self.strength or 1)))
        return replace_attribute(self.weights, *self.change(family, strength < 0), strength, removal)


@dataclass(frozen=True, kw_only=True)
class GANSpace(FileEditor, CodeEditor):
    """A principal direction of W, in standard deviations."""

    component: Count = 0
    rows: list[int] | None = None  # the rows of W+ that the edit moves; None for all

    def change(self, family: Family, is_reversed: bool) -> Change:
        from tempcons.editing.directions import ganspace_direction, to_w_plus

        path, files = self.find_weights()
        direction = to_w_plus(ganspace_direction(path, self.component), family.generator, self.rows)
        return lambda codes: direction, files


@dataclass(frozen=True, kw_only=True)
class SeFa(CodeEditor):
    """A direction that changes the styles most, computed from the generator's weights."""

    component: Count = 0
    rows: list[int] | None = None  # the rows of W+ that are analysed and moved; None for all

    def change(self, family: Family, is_reversed: bool) -> Change:
        from tempcons.editing.directions import sefa_direction, to_w_plus

        direction = to_w_plus(sefa_direction(family.generator, self.component, self.rows), family.generator, self.rows)
        return lambda codes: direction, []


@dataclass(frozen=True, kw_only=True)
class Mapper(FileEditor, CodeEditor):
    """A latent mapper of StyleCLIP."""

    def change(self, family: Family, is_reversed: bool) -> Change:
        from tempcons.networks.weights.load import check_code_shape, load_mapper

        path, files = self.find_weights()
        mapper = load_mapper(path, family.generator.n_latent)
        check_code_shape(mapper, family.generator, path)
        return mapper, files


@dataclass(frozen=True, kw_only=True)
class TextMapper(TrainedEditor, CodeEditor):
    """A latent mapper that is trained with StyleCLIP's objective."""

    strength: float = 1.0  # the strength at which the mapper is trained

    def prepare(self, context: Context, folder: Path | None = None) -> TextMapper:
        from tempcons.editing.text import MapperTraining, train_towards_text

        return replace(self, trained=train_towards_text(self, MapperTraining, context, strength=self.strength))

    def change(self, family: Family, is_reversed: bool) -> Change:
        from tempcons.networks.mapper import LevelsMapper

        mapper = LevelsMapper(family.generator.style_dim, family.generator.n_latent)
        mapper.load_state_dict(self.trained.tensors)
        return mapper.eval(), [self.trained.record]


@dataclass(frozen=True, kw_only=True)
class LatentTransformer(FileEditor, CodeEditor):
    """One attribute's Latent Transformer (Yao et al. 2021)."""

    def change(self, family: Family, is_reversed: bool) -> Change:
        from tempcons.networks.latent_transformer import EDITED_ROWS
        from tempcons.networks.weights.load import check_code_shape, load_latent_transformer

        path, files = self.find_weights()
        network = load_latent_transformer(path)
        check_code_shape(network, family.generator, path)
        return lambda codes: network(codes, codes.new_ones(len(codes)), EDITED_ROWS) - codes, files
