"""Measure every figure of the README and docs/results.md at the checked-out commit, and write them there.

    python -m experiments.figures CLIPS
    python -m experiments.figures CLIPS --scale full
    python -m experiments.figures CLIPS --whole

docs/results.md lists the files that CLIPS must hold. The same command resumes after an interruption; a commit that
changes the package or its settings starts afresh. Speed is measured last, and needs an idle machine.
"""

import argparse
import shutil
from pathlib import Path

from experiments.figures.measure import measure, measure_runs, once, run_python
from experiments.figures.pages import describe_machine, fill_pages, measured_commit
from experiments.figures.plan import SCALES, whole_runs
from experiments.figures.tables import make_tables, whole_table
from experiments.quality import ROOT
from tempcons.settings.cli import report_errors

PAGES = ROOT / "README.md", ROOT / "docs" / "results.md"


def main() -> None:
    """Measure what is missing, and update the pages."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("clips", type=Path, metavar="CLIPS")
    parser.add_argument("--scale", choices=SCALES, default="small", help="default small")
    parser.add_argument("--out", type=Path, default=Path("outputs/figures"), help="default outputs/figures")
    parser.add_argument("--against", metavar="COMMIT", help="also time this commit's runs; see the logs in speed/")
    parser.add_argument("--whole", action="store_true", help="measure only the table of whole clips")
    options = parser.parse_args()
    commit, scale = measured_commit(ROOT), SCALES[options.scale]
    out = options.out.absolute() / f"{commit}-{options.scale}"
    if options.whole:
        measure_runs(whole_runs(options.clips), out)
    else:
        measure(options.clips, scale, out, options.against)
    whole = {"whole": f"{whole_table(out)}\n\nMeasured at commit {commit}, on {describe_machine()}."}
    if options.whole:
        fill_pages(PAGES, whole, keep_others=True)
        return
    sweep = out / "sweep" / "sweeps" / "lambda_r_alpha"
    once(run_python, ["-m", "tempcons", "sweep", "plot", str(sweep)], out / "plot")
    origin = f"Measured at commit {commit} with `SCALE={options.scale}`, on {describe_machine()}."
    fill_pages(PAGES, make_tables(out, scale) | whole | {"origin": origin})
    shutil.copy(sweep / "lambda_r_alpha.png", ROOT / "docs" / "lambda_r_alpha.png")
    print("The tables are written. Check that the text next to them still holds.")


if __name__ == "__main__":
    with report_errors():
        main()
