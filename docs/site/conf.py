"""Sphinx's settings for ``make docs``.

The source folder is the whole checkout, so that each relative link works both on the site and in the repository.
"""

from sphinx.application import Sphinx

import tempcons

project, release = "tempcons", tempcons.__version__
extensions = ["myst_nb", "sphinx.ext.autodoc", "sphinx.ext.napoleon", "sphinx.ext.viewcode"]

root_doc = "README"
include_patterns = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "docs/**", "notebooks/*.ipynb", "tempcons/**.md"]
include_patterns += ["experiments/README.md", "tests/oracles/README.md"]
exclude_patterns = [".*", "build", "outputs"]  # large folders that needn't be searched

# The sidebar. A page that is missing here fails the build.
SECTIONS = {
    "Getting started": ["docs/install", "docs/tutorial", "docs/glossary"],
    "Research": ["docs/method", "docs/results", "docs/measuring", "docs/sweeps", "docs/gpus", "docs/own_model"],
    "Editing": ["docs/styles", "docs/layers", "docs/steady"],
    "Reference": ["docs/reference", "docs/site/api", "docs/inputs", "docs/licences", "docs/site/cards", "CHANGELOG"],
    "Notebooks": ["notebooks/*"],
    "Development": ["docs/develop", "CONTRIBUTING", "experiments/README", "tests/oracles/README"],
    "Studio": ["docs/studio", "docs/page", "docs/filters", "docs/paint", "docs/words", "docs/own_style"],
}

myst_heading_anchors = 4  # the same anchors as on GitHub
nb_execution_mode = "off"  # the notebooks show their stored outputs
highlight_language = "text"

autodoc_default_options = {"members": True, "special-members": "__call__", "show-inheritance": True}
autodoc_inherit_docstrings = False  # those of PyTorch and Lightning would bury ours
napoleon_use_ivar = True
maximum_signature_line_length = 80
toc_object_entries_show_parents = "hide"

html_theme, html_title = "furo", f"{project} {release}"
html_favicon = "../../tempcons/studio/app/page/logo.svg"
html_static_path = html_css_files = ["tables.css"]
html_extra_path = ["index.html"]
html_show_copyright = html_copy_source = False


def add_sidebar(app: Sphinx, page: str, source: list[str]) -> None:
    """Append the tables of contents to the README, which has to stay plain Markdown in the repository."""
    if page == root_doc:
        for caption, pages in SECTIONS.items():
            lines = "```{toctree}", ":hidden:", ":glob:", f":caption: {caption}", "", *pages, "```"
            source[0] += "".join(f"\n{line}" for line in lines)


def setup(app: Sphinx) -> None:
    """Sphinx calls this before it reads the pages."""
    app.connect("source-read", add_sidebar)
