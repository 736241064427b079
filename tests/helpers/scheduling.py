"""Which tests share a process, and which start first."""

import pytest
from xdist.scheduler import LoadFileScheduling

# The longest work comes first, so that both processes end together. All files that begin with the same entry run in one
# process, as they share a server or cached work. ``--durations`` shows what belongs here.
LONGEST_FIRST = (
    "tests/test_framework_alone.py",
    "tests/studio/app/test_page_",
    "tests/studio/keyframes/",
    "tests/run/sweep/test_gpu_presets.py",
    "tests/run/test_stale_results.py",
    "tests/editing/styles/",
    "tests/studio/example_styles/",
    "tests/test_flicker.py",
    "tests/test_footage.py",
    "tests/editing/inversion/test_frame_detail.py",
    "tests/test_reproduction.py",
    "tests/run/sweep/test_changed_studies.py",
    "tests/run/sweep/test_sweep.py",
    "tests/test_own_components.py",
    "tests/test_end_to_end.py",
    "tests/test_studies.py",
    "tests/experiments/test_study.py",
    "tests/test_notebooks.py",
    "tests/test_ffhq.py",
    "tests/test_gpu_default.py",
    "tests/test_documented_commands.py",
    "tests/studio/filters/test_real_people.py",
    "tests/test_oracles.py",
    "tests/run/test_config.py",
    "tests/test_tutorial.py",
)


def unit_of(test_id: str) -> str:
    """Return the entry of ``LONGEST_FIRST`` that a test belongs to, or else its file."""
    return next(filter(test_id.startswith, LONGEST_FIRST), test_id.partition("::")[0])


def sort_longest_first(items: list[pytest.Item]) -> None:
    """Start with ``LONGEST_FIRST``, and end with the files that have no slow test. A file's tests keep their order."""
    slow = [unit_of(item.nodeid) for item in items if item.get_closest_marker("slow")]
    ranks = {unit: rank for rank, unit in enumerate(dict.fromkeys([*LONGEST_FIRST, *slow]))}
    items.sort(key=lambda item: ranks.get(unit_of(item.nodeid), len(ranks)))


class UnitScheduling(LoadFileScheduling):
    """Gives a process one :func:`unit_of` tests after the other."""

    def _split_scope(self, nodeid: str) -> str:
        return unit_of(nodeid)
