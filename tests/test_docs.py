"""The README and the docs agree with the code: their paths, names and the reference. Sphinx checks the links."""

import dataclasses
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any, get_args, get_type_hints

import pytest
import yaml
from omegaconf import OmegaConf
from tiny import ROOT

from tempcons import commands
from tempcons.base.settings.cli import CONF, compose_overrides
from tempcons.base.settings.components import Component
from tempcons.base.settings.typed import settings_of
from tempcons.consistency.settings import Recipe
from tempcons.editing import editors
from tempcons.editing.inversion import methods
from tempcons.networks.training.logger_settings import WandbConfig
from tempcons.run.config import Config
from tempcons.studio import edits as studio_edits
from tempcons.studio.example_styles.editor import ExampleStyle
from tempcons.studio.prompts.editor import Prompt

README, REFERENCE, STUDIO = ROOT / "README.md", ROOT / "docs" / "reference.md", ROOT / "docs" / "studio.md"
PAGES = [README, ROOT / "CONTRIBUTING.md", *sorted((ROOT / "docs").glob("*.md"))]
CODE_BLOCK = re.compile(r"^ *```\w*\n(.*?)^ *```", re.MULTILINE | re.DOTALL)
SOURCE_SUFFIXES = (".py", ".yaml", ".js", ".html", ".toml")
# Fields of Config that are derived, or that the reference lists as groups.
NOT_SETTINGS = {"composed", "others", "mesh_recipe", "recipe", "compare", "baselines", "logger", "inversion.pivot"}
NOT_SETTINGS |= {"typed"}
NOT_SETTINGS |= {"may_run_own_code", "edit.span", "edit.definition", "edit.trained", "edit.weights", "edit.first_layer"}
NOT_SETTINGS |= {"trainer.arguments", "trainer.callbacks", "trainer.root_dir", "inversion", "family.flow.network"}
# Settings that are converted before they reach a dataclass.
CONVERTED = {"budget", "people", "callbacks", "inversion.pivot", "inversion._target_", "family.generator", "losses"}
CONVERTED |= {"codes"}
CONVERTED |= {f"edit.{name}" for name in ("from", "to", "fade", "_target_", "mobile", "ffhq")}
CONVERTED |= {f"family.flow.{name}" for name in ("_target_", "weights", "updates")}
# Settings to which a plus sign may add any name.
OPEN = ("trainer.", "logger.")

each_page = pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)


def read(path: Path) -> str:
    return path.read_text(encoding="utf-8")


def prose(page: Path) -> str:
    return CODE_BLOCK.sub("", read(page))


def code_blocks(page: Path) -> str:
    return "".join(CODE_BLOCK.findall(read(page)))


def inline_code(text: str) -> list[str]:
    return re.findall(r"`([^`]+)`", text)


@cache
def source_files() -> list[Path]:
    folders = ("tempcons", "conf", "experiments", "tests")
    files = [path for folder in folders for path in (ROOT / folder).rglob("*") if path.suffix in SOURCE_SUFFIXES]
    return [*files, ROOT / "train.py", ROOT / "pyproject.toml"]


@cache
def source_words() -> set[str]:
    texts = (f"{path} {read(path)}" for path in source_files() if path != Path(__file__))
    return {word for text in texts for word in re.findall(r"\w+", text)}


def setting_names(kind: Any, prefix: str = "") -> Iterator[str]:
    """Yield the dotted names of all leaves of a nested dataclass."""
    for field in settings_of(kind):
        name = prefix + field
        hint = get_type_hints(kind)[field]
        nested = [option for option in (hint, *get_args(hint)) if dataclasses.is_dataclass(option)]
        nested = [option for option in nested if option not in (kind, Component)]
        if name not in NOT_SETTINGS:
            yield from setting_names(nested[0], f"{name}.") if nested else [name]


COMPONENTS = {
    "edit.": [*filter(dataclasses.is_dataclass, vars(editors).values()), ExampleStyle, Prompt, studio_edits.StudioEdit],
    "inversion.": [methods.Encoder, methods.Projection, methods.Joint, methods.PTI],
    "logger.": [WandbConfig],
}
SETTINGS = {*setting_names(Config), *setting_names(Recipe), *CONVERTED}
SETTINGS |= {name for prefix, kinds in COMPONENTS.items() for kind in kinds for name in setting_names(kind, prefix)}


def is_within(setting: str, name: str) -> bool:
    return f"{setting}.".startswith(f"{name}.")


def reference_rows(first_column: str) -> list[dict[str, list[str]]]:
    """Return the inline code in each cell, by column, of the reference's tables that start with this column."""
    rows = []
    for table in re.findall(rf"^\| {first_column} \|.*\n(?:\|.*\n)+", read(REFERENCE) + read(STUDIO), re.MULTILINE):
        header, _, *body = ([cell.strip() for cell in line.strip("|").split("|")] for line in table.splitlines())
        rows += [dict(zip(header, map(inline_code, cells), strict=True)) for cells in body]
    assert rows
    return rows


@each_page
def test_source_files_exist(page):
    examples = re.findall(r"# ((?:conf|lab)/\S+)", code_blocks(page))  # files that the reader is told to create
    paths = [code for code in inline_code(prose(page)) if re.fullmatch(r"[a-z_0-9/]+\.(py|yaml|js)", code)]
    known = [*(path.as_posix() for path in source_files()), *(f"/{path}" for path in examples)]
    known.append("/conf/local/default.yaml")  # optional
    missing = [path for path in paths if not any(file.endswith(f"/{path}") for file in known)]
    assert missing == []


@each_page
def test_names_occur_in_the_code(page):
    names = [code for code in inline_code(prose(page)) if re.fullmatch(r"[A-Za-z_][\w.]*(\(\))?", code)]
    identifiers = {word for name in names for word in re.findall(r"\w+", name) if re.search("_|[a-z][A-Z]", word)}
    defined_in_examples = set(re.findall(r"(\w+)(?=: |\(.*:\n)", code_blocks(page)))
    assert identifiers - source_words() - defined_in_examples == set()


@each_page
def test_dotted_settings_exist(page):
    groups = "|".join({name.partition(".")[0] for name in SETTINGS if "." in name})
    code = " ".join([*inline_code(prose(page)), code_blocks(page)])
    names = re.findall(rf"(?<![\w./])((?:{groups})\.[\w.]+)=", code)
    names = [name for name in names if not (name.startswith(OPEN) and f"+{name}=" in code)]
    assert [name for name in names if not any(is_within(setting, name) for setting in SETTINGS)] == []


def test_reference_lists_exactly_the_settings():
    listed = [name for row in reference_rows("setting") for name in row["setting"]]
    assert [name for name in listed if not any(is_within(setting, name) for setting in SETTINGS)] == []
    assert {setting for setting in SETTINGS if not any(is_within(setting, name) for name in listed)} == set()


def test_reference_has_the_defaults_of_conf():
    config = compose_overrides([])
    for row in reference_rows("setting"):
        if row.get("default"):
            for name, default in zip(row["setting"], row["default"], strict=True):
                assert OmegaConf.select(config, name, default="missing") == yaml.safe_load(default), name


def test_reference_lists_exactly_the_groups_and_their_options():
    listed = {row["group"][0]: set(row["options"]) for row in reference_rows("group")}
    assert set(listed) == {path.name for path in CONF.iterdir() if path.is_dir()} - {"hydra", "local"}
    for group, options in listed.items():
        files = {path.stem for path in (CONF / group).glob("*.yaml")}
        assert options - {"--help"} <= files if "--help" in options else options == files, group


def test_reference_and_help_list_exactly_the_subcommands_and_their_flags():
    rows = {row["command"][0].split()[1]: row["options"] for row in reference_rows("command")}
    in_help = re.findall(r"^ *\$\{program:\} (\w+) ", read(CONF / "hydra" / "help" / "tempcons.yaml"), re.MULTILINE)
    assert set(rows) == set(in_help) == set(commands.names())
    for name, options in rows.items():
        flags = re.findall(r'\("(--[\w-]+)"', read(ROOT / f"{commands.names()[name].replace('.', '/')}.py"))
        assert {option for option in options if option.startswith("--")} == set(flags), name
