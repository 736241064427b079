"""A dry run downloads nothing, and names what a run would."""

from collections.abc import Iterator
from contextlib import contextmanager

from tempcons.errors import MissingWeightsError, NotCachedError, TempconsError
from tempcons.faces.masks.choice import tracking_weights
from tempcons.networks.weights import registry
from tempcons.networks.weights.fetch import IS_DRY_RUN
from tempcons.run.config import Config
from tempcons.run.preflight import needed_files


@contextmanager
def without_downloads(config: Config) -> Iterator[None]:
    """Print the files that a run would download, and let nothing inside the context fetch them.

    Raises:
        NotCachedError: a stage needs one of them.
    """
    names = [*needed_files(config), *tracking_weights(commercial_use=False)]
    if config.composites:
        edits = [person.edit for person in (config, *config.others) if person.edit.domain == "in"]
        names += [name for edit in edits for part in edit.parts for name in part.result_check_weights]
    for item in map(registry.entry, dict.fromkeys(names)):
        if item.when_needed and not item.is_on_machine:
            print(f"a run would download {item.name}: {item.what} ({item.licence})")
    token = IS_DRY_RUN.set(True)
    try:
        yield
    except TempconsError as error:
        missing = error.__cause__ or error  # a missing demo clip is reported as an error of the input
        if isinstance(missing, MissingWeightsError) and all(registry.entry(n).when_needed for n in missing.names):
            raise NotCachedError("weights") from error
        raise
    finally:
        IS_DRY_RUN.reset(token)
