"""Read the YAML of a file of effects, and report the mistakes that YAML itself would accept or misreport."""

import re
from pathlib import Path
from typing import Any

import yaml

from tempcons.errors import ConfigError

UNQUOTED_COLOUR = re.compile(r"^[^#]*?(?P<key>\w+):\s+(?P<colour>#([0-9a-fA-F]{3}){1,2})\s*([,}#]|$)")


def read_values(path: Path) -> Any:
    """Return the plain values of a file.

    Raises:
        OSError, yaml.YAMLError: the file is missing, or isn't YAML.
        ConfigError: a colour lacks its quotes, or a key is repeated. The message names the line.
    """
    content = path.read_bytes()
    for number, line in enumerate(content.decode(errors="replace").splitlines(), 1):
        if match := UNQUOTED_COLOUR.search(re.sub(r"\"[^\"]*\"|'[^']*'", "''", line)):
            finding = f"line {number}: # starts a comment, so {match['key']} has no value"
            raise ConfigError("config", finding, f'put the colour in quotes: {match["key"]}: "{match["colour"]}"')
    loader = getattr(yaml, "CSafeLoader", yaml.SafeLoader)  # the C loader is ten times as fast
    _check_keys(yaml.compose(content, loader), set())
    return yaml.load(content, loader) or {}


def _check_keys(node: yaml.Node | None, visited: set[int]) -> None:
    """Raise ConfigError for a key that a mapping has twice; YAML would silently keep the last one."""
    if not isinstance(node, yaml.CollectionNode) or id(node) in visited:  # an alias may refer to its parent
        return
    visited.add(id(node))
    if isinstance(node, yaml.SequenceNode):
        for item in node.value:
            _check_keys(item, visited)
        return
    lines: dict[str, int] = {}
    for key, value in node.value:
        name = str(key.value)
        line = key.start_mark.line + 1
        if name in lines and name != "<<":
            finding = f"line {line}: the key {name} is repeated from line {lines[name]}"
            raise ConfigError("config", finding, f"write {name} once, with all of its entries below it")
        lines[name] = line
        _check_keys(value, visited)
