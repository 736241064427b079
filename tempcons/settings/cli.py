"""Arguments on their way to Hydra, and its errors as one line, with similar names and exit codes."""

import os
import re
import sys
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from errno import EACCES, EDQUOT, EEXIST, ELOOP, ENAMETOOLONG, ENOSPC, ENOTDIR, EPERM, EROFS
from pathlib import Path

import hydra
from hydra.errors import HydraException, MissingConfigException, OverrideParseException
from omegaconf import DictConfig, OmegaConf
from omegaconf.errors import ConfigAttributeError, ConfigKeyError

from tempcons.errors import ConfigError, NotCachedError, TempconsError, near_names
from tempcons.settings import files as settings_files  # noqa: F401  Hydra reads files with it
from tempcons.settings.old_names import renew
from tempcons.settings.prompts import MAX_LENGTH, MAX_LIST_LENGTH, check_characters, check_length
from tempcons.settings.quoting import STACKS, TEXTS, edit_argument, for_shell, quote_argument

# An installed package has its settings inside it; in a checkout they are next to it.
PACKAGE = Path(__file__).parents[1]
CONF = next(place / "conf" for place in (PACKAGE, PACKAGE.parent) if (place / "conf").is_dir())
STOPPED = 130
SWEEP_FLAGS = ("-m", "--multirun")
DRY_RUN = "dry_run=true"
# A dry run leaves no folder, no log and no record of its settings.
LEAVES_NOTHING = ("hydra.run.dir=.", "hydra.output_subdir=null", "hydra/job_logging=stdout", "logger.wandb=disabled")
COMPOSING = threading.Lock()  # Hydra's state is the process's, and the page has several threads
# What the system says of a folder that can't be written to, and what may help, next to another folder.
UNWRITABLE = {
    **dict.fromkeys((ENOSPC, EDQUOT), "free some space, or "),
    **dict.fromkeys((EACCES, EPERM), "ask its owner for the right to it, or "),
    **dict.fromkeys((EEXIST, ELOOP, ENAMETOOLONG, ENOTDIR, EROFS), ""),
}


@contextmanager
def report_errors() -> Iterator[None]:
    """Turn errors that users can fix into one message on stderr and exit code 1.

    A dry run ends at the first step that isn't in the cache. Ctrl-C exits with 130 and says how to resume;
    anything else is a fault of the program and keeps its traceback.
    """
    os.environ["HYDRA_FULL_ERROR"] = "1"  # else Hydra reports its errors itself, over many lines
    try:
        with explain_settings():
            yield
    except TempconsError as error:
        print(f"error: {error}", file=sys.stderr)
        sys.exit(1)
    except NotCachedError as step:
        print(f"{step}: not in the cache; it would be made, and what follows")
    except KeyboardInterrupt:
        print("stopped; the same command resumes from here", file=sys.stderr)
        sys.exit(STOPPED)
    except OSError as error:
        if error.errno not in UNWRITABLE:
            raise
        remedy = f"{UNWRITABLE[error.errno]}set output.root and output.cache to another folder"
        print(f"error: output: {error.strerror} ({error.filename or 'while writing'}); {remedy}", file=sys.stderr)
        sys.exit(1)


@contextmanager
def explain_settings() -> Iterator[None]:
    """Turn what Hydra finds wrong with settings into a ConfigError of one line, with near names."""
    try:
        yield
    except HydraException as error:
        raise _explain(error) from error


def _explain(error: HydraException) -> ConfigError:
    cause = error.__cause__
    if isinstance(error, OverrideParseException):
        name, equals, value = error.override.partition("=")
        hint = "settings are NAME=VALUE, such as clip.path=talk.mp4"
        if equals:
            quoted = for_shell(name, value)
            hint = f"commas, brackets and quotes have a meaning; a value that holds some is quoted: {quoted}"
        return ConfigError("config", f"can't read {error.override}", hint)
    if isinstance(error, MissingConfigException) and error.options:
        group, name = re.findall("(clip|.+)/(.+)", str(error.missing_cfg_file))[0]
        own = f"; a file of yours: clip.path={name}" if group == "clip" else ""
        return ConfigError("config", f"no {group} named {name!r}", near_names(name, error.options) + own)
    if isinstance(cause, ConfigAttributeError | ConfigKeyError) and cause.parent_node is not None:
        options = [path.stem for path in (CONF / str(cause.key)).glob("*.yaml")]
        # A value such as recipe=paper holds no settings: recipe.lambda_r is lambda_r.
        holder = cause.parent_node or cause.parent_node._get_root()
        near = near_names(str(cause.key), map(str, holder))
        hint = f"first choose {cause.key}: {', '.join(sorted(options))}" if options else near
        return ConfigError("config", f"no setting {cause.full_key}", hint)
    what, *hints = filter(None, f"{error}\n{cause or ''}".splitlines())
    if several := re.match("Ambiguous value for argument '([^=]+)=(.+)'", what):
        name, value = several.groups()
        hints = [f"quote the value: {for_shell(name, value)}, or for a job with each, add --multirun"]
    return ConfigError("config", what, " ".join(hints))


def edits() -> str:
    """Name and description of every edit, one a line."""
    found = {path.stem: OmegaConf.load(path) for path in sorted((CONF / "edit").glob("*.yaml"))}
    return "\n".join(f"{name:31}{edit.description}" for name, edit in found.items())


def program() -> str:
    """The command that a user starts runs with, for hints."""
    return "python train.py" if Path(sys.argv[0]).name == "train.py" else "tempcons"


def compose(settings: Sequence[str]) -> DictConfig:
    """The configuration that ``python train.py SETTINGS`` runs with.

    Raises:
        ConfigError: Hydra can't read or doesn't know one of them.
    """
    with COMPOSING, explain_settings(), hydra.initialize_config_dir(str(CONF), version_base=None):
        return hydra.compose("config", overrides=expand_arguments(settings))


def expand_arguments(arguments: Sequence[str]) -> list[str]:
    """``--cfg`` prints values instead of references; ``-m`` may stand anywhere.

    ``--dry-run`` becomes the setting of that name, with those of Hydra that keep it from writing; ``edit.stack``
    chooses ``edit=stack``, and so do several edits in a list; a text chooses ``edit=words``. Everyday names of
    edits, and names of earlier releases, become today's.

    Raises:
        ConfigError: a dry run of a sweep, a setting without a value, as an unset shell variable leaves it, one edit
            next to several, or a text that is too long or in another script.
    """
    _check_lengths(arguments)
    arguments = renew(arguments)
    for argument in arguments:
        name, _, value = argument.partition("=")
        if argument.endswith("=") or (value == "null" and (CONF / name).is_dir()):
            raise ConfigError("config", f"{argument} gives no value", "NAME=VALUE without blanks, or leave it out")
    sweep = [a for a in arguments if a in SWEEP_FLAGS]
    edits = [path.stem for path in (CONF / "edit").glob("*.yaml")]
    has_source = any(a.startswith("edit.source=") for a in arguments)
    found = [edit_argument(a, edits, bool(sweep), has_source) for a in arguments if a not in sweep]
    found = [quote_argument(a, bool(sweep)) for a in found]
    found = [DRY_RUN if a == "--dry-run" else re.sub(r"^edit=\[", "edit.stack=[", a) for a in found]
    if any(a.startswith("edit.stack=") for a in found):
        if one := next((a for a in found if a.startswith("edit=") and a != "edit=stack"), None):
            raise ConfigError("config", f"{one} next to edit.stack", "leave one of them out")
        found += [] if "edit=stack" in found else ["edit=stack"]
    elif any(a.startswith("edit.target=") for a in found) and not any(re.match("(edit|experiment)=", a) for a in found):
        found += ["edit=words"]
    if "edit=words" in found:  # a run checks all its texts, but only after the seconds that importing torch takes
        for argument in (a for a in found if a.startswith("edit.target=") and not a.isascii()):
            check_characters(argument.partition("=")[2].strip("\"'"))
    if DRY_RUN in found:
        if sweep:
            raise ConfigError("config", "--dry-run of a sweep", "try one of its jobs: leave -m out")
        found += LEAVES_NOTHING
    asks = re.search(r"(^| )(--cfg|-c)[ =](job|all)\b", " ".join(found))  # Hydra can't resolve its own part alone
    return [*sweep, *found, *(["--resolve"] if asks and "--resolve" not in found else [])]


def _check_lengths(arguments: Sequence[str]) -> None:
    """Raise ConfigError for a text that is too long, before Hydra's parser spends minutes on it."""
    is_sweep = any(argument in SWEEP_FLAGS for argument in arguments)
    for argument in arguments:
        name, _, value = argument.lstrip("+").partition("=")
        if name in (*STACKS, *TEXTS, "people"):
            is_list = is_sweep or value.startswith("[")
            check_length(name, value.strip("\"'"), MAX_LIST_LENGTH if is_list else MAX_LENGTH)
