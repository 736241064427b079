"""Backward compatibility: the scripts' names in earlier releases, most of which had them all in this folder."""

from importlib.abc import MetaPathFinder
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_file_location
from pathlib import Path

# What precedes an old name today, and the old names.
FOLDERS = {
    "paper": "dashboard memory",
    "figures": "demo_animation demo_hat",
    "benchmarks": "bench bench_page compare_deflicker drawn_keyframes filter_sheet keyframes paint_drift quality",
    "weights": """
        bake_filters confine_directions find_directions fit_attributes fit_encoder fit_head fit_parser fit_readouts
        fit_style fit_template fit_thumbnail fit_words generated_faces sketch_look
    """,
}
SCRIPTS = {name: f"{folder}/{name}" for folder, names in FOLDERS.items() for name in names.split()}
SCRIPTS |= {f"judge_{name}": f"benchmarks/judges/{name}" for name in ("edits", "prompts", "styles", "words")}
SCRIPTS |= dict.fromkeys(["text_look", "weights.text_look", "weights.pixar_style"], "weights/text_style")
# The arguments that a script needs to do what it did under an old name.
IMPLIED_ARGUMENTS = {"experiments.weights.pixar_style": ["--style=pixar"]}
# Tables of ``make figures``, and those that have their rows now.
FORMER_TABLES = {"comparison": ("table1", "table2")}


class OldNameFinder(MetaPathFinder):
    """Finds a script by its old name, for ``python -m`` and for imports."""

    def find_spec(self, fullname: str, path: object = None, target: object = None) -> ModuleSpec | None:
        package, _, name = fullname.partition(".")
        if package != __package__ or name not in SCRIPTS:
            return None
        return spec_from_file_location(fullname, Path(__file__).parent / f"{SCRIPTS[name]}.py")
