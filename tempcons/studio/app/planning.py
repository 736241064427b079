"""Turn the user's choices into the plan of an export: an optional run, then one pass with everybody's filters."""

from collections.abc import Sequence

from tempcons.errors import InputError
from tempcons.studio.app.chosen_face import MAX_REFINED_FRAMES, part_arguments
from tempcons.studio.app.export import Plan, span_arguments
from tempcons.studio.app.library import Choice
from tempcons.studio.app.pictures import Edits
from tempcons.studio.app.preview import combine
from tempcons.studio.app.session import Session
from tempcons.studio.filters.people import PersonFilter
from tempcons.video.span import Span


async def plan_export(session: Session, edits: Edits, span: Span, is_best: bool) -> Plan:
    """Plan an export in "Best quality" (``is_best``), or with "Save now".

    "Best quality" uses a full run for every edit that supports one. "Save now" applies the preview's filters. A
    replacement has no filter, so "Save now" runs it with ``draft=true``.

    Raises:
        TempconsError: no edits, a span outside the part, or edits that can't be made or combined.
    """
    library = session.workspace.library
    part = session.part
    if not any(choices for _, choices in edits):
        raise InputError("page", "First choose an edit")
    span = span.within(session.clip.timestamps_s[part])
    if not span.weights(session.clip.timestamps_s[part]).any():
        raise InputError("page", "The edit shows in no frame of the trimmed video", "move its handles")
    by_run = dict[str, list[Choice]]()
    filters = list[PersonFilter]()
    for person, choices in edits:
        place = await person.place_in(part) if person.place else ""
        resolved = await person.resolve_all(choices)
        generated = [choice for choice in choices if library.has_run(choice)] if is_best else resolved.replacements
        if generated:
            by_run[place] = generated
        if weighted := person.resolve([choice for choice in choices if choice not in generated]).filters:
            filters.append(PersonFilter(combine(weighted), place))
    run = None
    if by_run:
        face = f"align.face={session.workspace.options.only_face}"
        people = ",".join(f"{'+'.join(map(str, choices))}@{place}" for place, choices in by_run.items())
        run = [f"edit.stack=[{','.join(map(str, by_run['']))}]", face] if "" in by_run else []
        run = run or [f"people=[{people}]"]
        if not is_best:
            run += ["draft=true"]
        run = _with_part(session, [*run, *span_arguments(span)])
    labels = [library.label(choice.name) for _, choices in edits for choice in choices]
    layers = [len(choices) for choices in by_run.values()]
    names = {choice.name for choices in by_run.values() for choice in choices}
    styles = [style for name, style in library.styles.items() if name in names]
    return Plan(part, run, layers, filters, span, labels, styles, is_compared=is_best and bool(run) and len(part) > 1)


def _with_part(session: Session, settings: Sequence[str]) -> list[str]:
    # A run can reuse the preview's inversion of all frames.
    is_refined = len(session.part) <= MAX_REFINED_FRAMES and any(p.inversion for p in session.people.values())
    return [*part_arguments(session.part), *settings, *(["excerpt_frames=null"] if is_refined else [])]
