"""What a sweep's commands have asked for: ``commands.json`` in its folder, and ``launches.json`` in each job's.

A finished job is skipped when a command asks for it again, so its record alone doesn't tell if it is still wanted.
"""

from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from filelock import FileLock

from tempcons.base.runtime.own_files import STATE, write_bookkeeping
from tempcons.base.runtime.run_files import LAUNCHES
from tempcons.base.settings.argument import Argument
from tempcons.base.settings.quoting import CLIP, override_values
from tempcons.run.record import affects_result, clip_content, damaged, now, read_json

COMMANDS = "commands.json"

Row = frozenset[tuple[str, str]]  # the typed settings that the jobs of one row of a table have in common


@dataclass(frozen=True)
class Command:
    """One command that has run in a sweep's folder."""

    started: str
    jobs: list[list[str]]  # the overrides of each job; empty for a search, which chooses them as it goes
    clips: dict[str, str | None]  # the digest of each clip that these name, by its path


def note_command(sweep: Path, jobs: Sequence[Sequence[str]]) -> None:
    """Add the command that is starting to a sweep's history, given the overrides of its jobs."""
    paths = dict.fromkeys(typed[CLIP] for typed in map(typed_values, jobs) if CLIP in typed)
    command = Command(now(), list(map(list, jobs)), {path: clip_content(path) for path in paths})
    (sweep / STATE).mkdir(parents=True, exist_ok=True)
    with FileLock(sweep / STATE / "commands.lock"):
        earlier = read_commands(sweep)
        if earlier and earlier[-1].jobs == command.jobs:
            earlier.pop()
        write_bookkeeping(sweep, COMMANDS, [*map(asdict, earlier), asdict(command)])


def read_commands(sweep: Path) -> list[Command]:
    """Return a sweep's commands, the latest last; InputError if they are damaged. Earlier releases saved none."""
    try:
        return [Command(**command) for command in read_json(sweep / COMMANDS, [])]
    except TypeError as error:
        raise damaged(sweep / COMMANDS) from error


def note_launch(job: Path, overrides: Sequence[str]) -> None:
    """Note that a command has just asked for a job, with these overrides."""
    earlier = [launch for launch in read_launches(job) if launch[1] != list(overrides)]
    write_bookkeeping(job, LAUNCHES, [*earlier, (now(), overrides)])


def read_launches(job: Path) -> list[tuple[str, list[str]]]:
    """Return each way in which a job was asked for, as the time and the overrides, the latest last."""
    return [(time, overrides) for time, overrides in read_json(job / LAUNCHES, [])]


def typed_values(overrides: Iterable[str]) -> dict[str, str]:
    """Return the texts of the overrides that affect the result, by name. The clip's path has no quotes."""
    arguments = map(Argument.parse, overrides)
    values = {argument.name: argument.value for argument in arguments if affects_result(argument.name)}
    if values.get(CLIP, "").startswith(("'", '"')):
        values[CLIP] = override_values(f"{CLIP}={values[CLIP]}")[0].replace(r"\${", "${")
    return values


def row_of(overrides: Iterable[str]) -> Row:
    """Return a job's overrides without its clip and its seed."""
    return frozenset(item for item in typed_values(overrides).items() if item[0] not in (CLIP, "seed"))


def order_of_rows(commands: Iterable[Command]) -> list[Row]:
    """Return the rows in the order in which they were first asked for, so that added values keep the baseline.

    A command that only lists the rows of an earlier one in another order chooses that order.
    """
    order: list[Row] = []
    last_orders: dict[frozenset[Row], list[Row]] = {}
    for command in commands:
        rows = list(dict.fromkeys(map(row_of, command.jobs)))
        is_reordered = last_orders.get(frozenset(rows), rows) != rows
        last_orders[frozenset(rows)] = rows
        order = list(dict.fromkeys([*rows, *order] if is_reordered else [*order, *rows]))
    return order
