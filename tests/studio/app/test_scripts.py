"""The imports of the page's scripts, which import-linter can't see."""

import re
from graphlib import TopologicalSorter

from tiny import ROOT


def test_no_scripts_of_the_page_import_each_other():
    scripts = {path.name: path.read_text(encoding="utf-8") for path in (ROOT / "tempcons/studio/app/page").glob("*.js")}
    graph = {name: set(re.findall(r'(?:from|import) "\./([\w.]+)"', text)) for name, text in scripts.items()}
    assert any(graph.values())
    assert set(TopologicalSorter(graph).static_order()) == set(scripts)
