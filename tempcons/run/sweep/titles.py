"""The names that the methods have in a table. Files and loggers keep their keys."""

from collections.abc import Iterable

from tempcons.consistency.stage_names import MOVED, TARGET
from tempcons.run.report.page import title_of

# A run's report names its own videos by their stage, but a table must tell them from the other methods.
TITLES = {
    "phase1": "the result of phase 1",
    "phase2": "the result of phase 2",
    MOVED: "ours",
    TARGET: "our target alone",
    "flow_warped_mean": "mean along the flow",
    "frozen": "frozen face",
    "recipe_paper": "the paper's recipe",
    "recipe_released_code": "the released code's recipe",
    "recipe_tempcons": "our recipe",
}


def titles_of(methods: Iterable[str]) -> dict[str, str]:
    """Return the name of each method by its key. Methods that would share a name keep their keys."""
    titles = {method: TITLES.get(method) or title_of(method) for method in methods}
    taken = list(titles.values())
    return {method: title if taken.count(title) == 1 else method for method, title in titles.items()}
