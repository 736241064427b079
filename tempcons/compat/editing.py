"""The former table of the kinds of edits, and the function that chose among those that change the codes."""

from collections.abc import Callable
from dataclasses import replace

from torch import Tensor

from tempcons.base.settings.old_names import EDITORS, OUT_OF_DOMAIN_KINDS
from tempcons.editing.config import EditConfig
from tempcons.networks.family import Family, Records
from tempcons.networks.weights.assets import Asset

KINDS = {kind: "out" if kind in OUT_OF_DOMAIN_KINDS else "in" for kind in EDITORS}


def load_change(
    config: EditConfig, family: Family, trained: Asset | None
) -> tuple[Callable[[Tensor], Tensor], Records]:
    """See :meth:`tempcons.editing.editors.codes.CodeEditor.change`."""
    editor = config.editor if trained is None else replace(config.editor, trained=trained)  # type: ignore[type-var]
    return editor.change(family, config.strength < 0)  # type: ignore[attr-defined]
