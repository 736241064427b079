"""Edits an inverted person as a run does, but without its folder and its report."""

from dataclasses import replace

from tempcons.networks.context import Context
from tempcons.run.config import Config
from tempcons.run.person import CompositedPerson, Person, edit_person, layers_of
from tempcons.run.planning.plan import generated
from tempcons.run.stages.phases import phases_of_layer, results_of


def edit_alone(config: Config, person: Person, context: Context) -> CompositedPerson:
    """Run each layer's phases up to ``config.phase``, and composite the layers into the person's clip."""
    plan = layers_of(person, config.edit, config.stitch)
    videos = [phases_of_layer(replace(config, phase="full"), person, layer, context) for layer in generated(plan)]
    for phases in videos:
        phases.run(config.phase)
    rendered = map(results_of, videos)
    return edit_person(person, plan, rendered, config.edit.span, config.stitch, person.clip, context, config.draft)
