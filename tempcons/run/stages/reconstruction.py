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
    "joint": "Raise inversion.codes.steps and inversion.noise.steps, or choose frames with less motion",
    "pti": "Raise inversion.pivotal.steps",
}
FIT_GENERATOR = "Use an inversion that fits the generator to the person, such as inversion=joint or inversion=pti"


def with_reconstruction(person: Person, config: Config, context: Context) -> Person:
    """Measure a person's reconstruction, and warn if it is poor. A draft has none, nor has an edit without codes."""
    if config.draft or not config.generated_parts:
        return person
    reconstruction = measure_reconstruction(person.latents, person.inverted.frames, context)
    if reconstruction.is_poor:
        remedy = REMEDIES.get(inversion_name(config.inversion), FIT_GENERATOR)
        log.warning("%s %s; %s", reconstruction.describe(), remedy, WATCH_RECONSTRUCTION)
    return replace(person, reconstruction=reconstruction)
