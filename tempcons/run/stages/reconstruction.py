"""Checks the inversion, before the run spends its time on the phases."""

import logging
from dataclasses import replace

from tempcons.editing.inversion.methods import inversion_name
from tempcons.errors import WATCH_RECONSTRUCTION
from tempcons.networks.context import Context
from tempcons.run.config import Config
from tempcons.run.metrics.reconstruction import measure_reconstruction
from tempcons.run.person import Person

log = logging.getLogger(__name__)

REMEDIES = {
    "joint": "Raise inversion.codes.steps",
    "pti": "Raise inversion.pivotal.steps",
}
FIT_GENERATOR = "Use an inversion that fits the generator to the person, such as inversion=joint or inversion=pti"


def with_reconstruction(person: Person, config: Config, context: Context) -> Person:
    """Measure a person's reconstruction, and warn if it fails. A draft has none.

    Where the frames' own detail fails, nothing else would help, so the delivered video fades to the source there.
    """
    if config.draft:
        return person
    reconstruction = measure_reconstruction(person.latents, person.geometry.select(person.inverted_indices), context)
    name = inversion_name(config.inversion)
    has_detail = name == "joint" and person.latents.generator.detail_weight is not None
    is_faded = has_detail and config.composites and "replacement" in config.layer_kinds
    reconstruction = replace(reconstruction, is_faded=is_faded)
    if reconstruction.is_poor or (reconstruction.failures and not is_faded):
        log.warning("%s %s; %s", reconstruction.describe(), REMEDIES.get(name, FIT_GENERATOR), WATCH_RECONSTRUCTION)
    return replace(person, reconstruction=reconstruction)
