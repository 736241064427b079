"""What a sweep says it found: means over seeds, paired comparisons, and the same numbers in its plots."""

import io
import json
import re
import shutil

import numpy as np
import pandas as pd
import pytest
from scipy.stats import ttest_rel
from sweeps import plain, sweep_of, write_job
from tiny import ROOT

from tempcons.base.cache import write_json
from tempcons.commands.sweep import main
from tempcons.run.sweep import page
from tempcons.run.sweep.effects import ALPHA_UNUSED, describe_missing_effects
from tempcons.run.sweep.plot import CURVES, ESTIMATES, plot_differences, plot_settings, plot_training
from tempcons.run.sweep.results import read_jobs, read_metrics
from tempcons.run.sweep.sections import summary_text, terminal_text
from tempcons.run.sweep.study import read_study
from tempcons.run.sweep.summary import UNEQUAL_SEEDS, summarise, with_columns
from tempcons.run.sweep.tables import jobs_table, summarise_paper
from tempcons.run.sweep.variants import ONE_SEED, Variant, VariantPair

pytestmark = pytest.mark.slow

STORED = ROOT.parent / "shared" / "stored"
# E_warp in 1e-4, as each release printed it.
STORED_ERRORS = {
    "20c94c1": "1.48 1.44 1.50 1.47",
    "2b2c8b7": "1.33 1.34 1.37 1.40",
    "cd58008": "5.41 4.85 5.51 4.92",
    "f1b3dd8": "4.21 4.10 4.39 4.40",
    "98f08d4": "1.40 1.86 1.45 1.94",
    "604e33f": "5.86 6.38 5.95 6.39 6.20 6.61",
    "7295b76": "6.12 5.89 6.22 6.04 6.41 6.31",
}
# The seeds differ far more than the settings. Only alpha=2 is better than alpha=1 with every seed.
ERRORS = {"alpha=1": [4, 5, 6], "alpha=2": [3.79, 4.8, 5.81], "alpha=3": [5, 3, 5.5]}


def test_seeds_are_averaged_and_compared_in_pairs(tmp_path):
    results, differences = summarise(sweep_of(tmp_path, ERRORS))
    first = results.cells.loc[1]
    assert (first.alpha, first.seeds, first.e_warp, first.change) == ("1", "3", "(5.00 ± 1.00)e-4", "-44.4 ± 11.1%")
    assert (first.E_lai, first["E_lai change"]) == ("(10.00 ± 2.00)e-4", "-72.2 ± 5.6%")
    assert "drift" not in first
    assert "coarse detail" in first
    assert UNEQUAL_SEEDS not in results.note
    assert "alpha=1" in differences.title
    assert differences.cells.e_warp.to_dict() == {2: "(-0.20 ± 0.01)e-4 *", 3: "(-0.50 ± 1.50)e-4"}
    assert list(differences.cells["lower e_warp"]) == ["3 of 3", "2 of 3"]
    assert set(differences.cells["coarse detail"]) == {"+0.000 ± 0.000"}


@pytest.mark.parametrize("count", [2, 3, 6])
def test_the_star_is_scipys_paired_test(count):
    ours, theirs = np.random.default_rng(0).normal(size=(2, count, 100))
    ours += 2
    comparison = VariantPair(Variant({}, [], pd.DataFrame(ours)), Variant({}, [], pd.DataFrame(theirs)))
    stars = [comparison.is_significant(column) for column in range(100)]
    assert stars == list(ttest_rel(ours, theirs).pvalue < 0.05)
    assert 0 < sum(stars) < 100


def test_unequal_seeds_are_compared_where_both_have_them(tmp_path):
    errors = {"alpha=1": [3], "alpha=2": [4, 5, 6], "alpha=3": [None, 4.9, 5.7], "alpha=4": [None, None, None, 1]}
    table = sweep_of(tmp_path, errors)
    results, differences = summarise(table)
    assert list(results.cells.seeds) == ["1", "3", "2", "1"]
    assert UNEQUAL_SEEDS in results.note
    assert "alpha=2" in differences.title
    assert list(differences.cells.e_warp) == ["-1.00e-4", "(-0.20 ± 0.14)e-4", "-"]
    assert list(differences.cells["lower e_warp"]) == ["1 of 1", "2 of 2", "no common seed"]
    dots = plot_differences(table).axes[0].collections[3].get_offsets()
    assert list(dots[:, 0]) == pytest.approx([-0.1e-4, -0.3e-4])


def test_settings_are_compared_within_each_edit(tmp_path):
    errors = {f"edit={edit} alpha={alpha}": [alpha, 4] for edit in ("smile", "beard") for alpha in (1, 2)}
    _, smile, beard = summarise(sweep_of(tmp_path, errors))
    assert (list(smile.cells.index), list(beard.cells.index)) == ([2], [4])
    assert "edit=beard alpha=1" in beard.title


def test_only_seeds_give_one_row_that_includes_the_default_seed(tmp_path):
    write_job(tmp_path / "earlier")  # its E_warp is 1e-4
    table = sweep_of(tmp_path, {"": [None, 2, 3]})
    [results] = summarise(table)
    assert list(results.cells.e_warp) == ["(2.00 ± 1.00)e-4"]
    assert list(plot_settings(table).axes[0].lines[0].get_ydata()) == pytest.approx([2 / 9 - 1])


def test_one_seed_is_called_noisy(tmp_path):
    table = sweep_of(tmp_path, {"alpha=1": [4], "alpha=2": [5]})
    text = terminal_text(summarise(table), 100)
    assert text.splitlines()[-1] == ONE_SEED == plot_settings(table).get_suptitle()
    assert "±" not in text


def test_jobs_without_a_warping_error_keep_their_other_metrics(tmp_path):
    sweep_of(tmp_path, {"alpha=1": [4, 5], "alpha=2": [4, 5]})
    for path in tmp_path.glob("*/metrics.json"):  # as for a single frame
        write_json(path, {"direct": {"e_warp": None, "distance": 0.0, "sharpness": 1.0}})
    metrics = read_metrics(tmp_path)
    table = jobs_table(read_jobs(tmp_path), metrics)
    [results] = summarise(table)
    assert list(results.cells) == ["alpha", "seeds", "lpips", "sharpness"]
    figures = page.draw_pareto(metrics), plot_training({}, metrics, dict.fromkeys(table.job, "")), plot_settings(table)
    assert [len(figure.axes) for figure in figures] == [1, 1, 4]


def test_jobs_that_never_started_keep_the_order_of_the_grid(tmp_path, monkeypatch):
    sweep_of(tmp_path, {"alpha=1": [4], "alpha=3": [5]})
    planned = [(f"alpha={alpha}", f"seed={seed}") for alpha in (3, 1) for seed in (0, 1)]
    monkeypatch.setattr("tempcons.run.sweep.selection.planned_jobs", lambda folder: planned)
    assert list(read_jobs(tmp_path, metrics=True).e_warp.fillna(0)) == pytest.approx([5e-4, 0, 4e-4, 0])
    [results] = summarise(jobs_table(read_jobs(tmp_path), read_metrics(tmp_path)))
    assert list(results.cells.alpha) == ["3", "1"]
    assert results.note == ONE_SEED


def test_a_narrow_terminal_shows_every_cell(tmp_path):
    table = sweep_of(tmp_path, ERRORS)
    text = terminal_text(summarise(table), 60)
    assert max(map(len, text.splitlines())) <= 60
    assert all(cell in text for section in summarise(table) for cell in section.cells.to_numpy().flat)


def test_csv_and_read_jobs_keep_a_row_for_each_job(tmp_path, capsys):
    sweep_of(tmp_path, ERRORS | {"alpha=4": [None]})
    main(["table", str(tmp_path), "--format", "csv"])
    rows = pd.read_csv(io.StringIO(capsys.readouterr().out))
    jobs = read_jobs(tmp_path, metrics=True)
    assert (len(rows), len(jobs)) == (9, 10)
    assert np.isnan(jobs.e_warp["job30"])
    for table in (rows.set_index("job"), jobs):
        assert list(table.loc["job01", ["e_warp_lai2018", "coarse_detail"]]) == pytest.approx([10e-4, 0.85])


def test_plots_show_the_mean_and_the_deviation(tmp_path):
    table = sweep_of(tmp_path, ERRORS)
    line, _, [bars] = plot_settings(table).axes[0].containers[0]
    assert list(line.get_ydata()) == pytest.approx([5 / 9 - 1, 4.8 / 9 - 1, 4.5 / 9 - 1])
    assert bars.get_segments()[0][:, 1] == pytest.approx([4 / 9 - 1, 6 / 9 - 1])
    own, lai = page.draw_pareto(read_metrics(tmp_path).sort_values("job")).axes
    assert [text.xy[1] for text in own.texts] == pytest.approx([5e-4, 4.8e-4, 4.5e-4])
    assert lai.containers[0][2][1].get_segments()[0][:, 1] == pytest.approx([8e-4, 12e-4])


@pytest.mark.parametrize("keys", [["val/e_warp", "estimate/e_warp"], ["estimate/e_warp"]])
def test_curves_are_averaged_and_old_estimates_keep_their_title(tmp_path, keys):
    sweep_of(tmp_path, {"": [4, 5]})
    curves = {
        job: pd.DataFrame({"step": [0, 1, 1], "train/phase": 1} | dict.fromkeys(keys, values))
        for job, values in {"job00": [9, 4, 2], "job01": [9, 6, 4]}.items()
    }
    _, _, axes = plot_training(curves, read_metrics(tmp_path), dict.fromkeys(curves, "")).axes
    assert axes.get_title() == (CURVES | ESTIMATES)[keys[0]]
    assert [list(line.get_ydata()) for line in axes.lines] == [[9, 5, 3]]


def test_settings_stay_text(tmp_path):
    table = sweep_of(tmp_path, {"edit.file=<i>|$^$.mp4": [4, 5], "edit.file=$_$.mp4": [3, 5]})
    assert summary_text(summarise(table), "md", "").count(r"\<i>\|$^$.mp4") == 2
    assert r"\$\_\$.mp4" in summary_text(summarise(table), "tex", "")
    html = page.write_sweep_page(tmp_path).read_text(encoding="utf-8")
    assert "<i>" not in html
    assert "&lt;i&gt;|$^$.mp4" in html
    assert "(4.50 ± 0.71)e-4" in html
    assert "seed by seed" in html
    assert html.count("<picture>") == 4


@pytest.mark.skipif(not STORED.exists(), reason="no stored sweeps")
@pytest.mark.parametrize("release", STORED_ERRORS)
def test_a_stored_sweep_gives_its_table(release, tmp_path, capsys):
    main(["table", str(shutil.copytree(STORED / release / "sweep", tmp_path / "sweep"))])
    lines = [line for line in plain(capsys.readouterr().out).splitlines() if line.startswith("| ")]
    headings, *rows = ([cell.strip() for cell in line.split("|")] for line in lines)
    assert [row[headings.index("e_warp")] for row in rows] == [f"{text}e-4" for text in STORED_ERRORS[release].split()]
    assert ("E_lai" in headings) == (release in ("20c94c1", "2b2c8b7")), "only these releases measured it"
    assert "coarse detail" not in headings
    assert not any("-" in row for row in rows)


@pytest.mark.parametrize("codes_at_alpha", [0.0, 0.25])
def test_the_table_has_both_comparisons_and_says_if_alpha_never_bound(tmp_path, codes_at_alpha):
    sweep_of(tmp_path, {"alpha=1": [4.5], "alpha=2": [4.5]})
    for path, fraction in zip(tmp_path.glob("*/metrics.json"), (0.0, codes_at_alpha), strict=True):
        document = json.loads(path.read_bytes())
        document["moved"] = document["phase2"] | {"e_warp": 9.9e-4, "codes_at_alpha": fraction}
        document["controls"]["warp_alone"] = document["direct"] | {"e_warp": 13.2e-4}
        write_json(path, document)
    [results] = summarise(jobs_table(read_jobs(tmp_path), read_metrics(tmp_path)))
    assert results.cells.loc[1, ["before motion", "with motion", "change"]].tolist() == ["-50%", "-25%", "+10%"]
    assert (ALPHA_UNUSED in results.note) == (codes_at_alpha == 0)


@pytest.mark.parametrize(
    ("errors", "notes"),
    [
        ({"r_factor=1": [4, 5], "r_factor=2": [4, 5]}, ["r_factor changed none of these metrics."]),
        ({"r_factor=1": [4, 5], "r_factor=2": [4.04, 5]}, ["r_factor changed no metric by more than 2%."]),
        ({"r_factor=1": [4, 5], "r_factor=2": [4, 6]}, []),
        ({"steps=1": [5], "steps=2": [4], "steps=3": [4]}, ["Among 2,3, steps changed none of these metrics."]),
        ({"a=1 b=1": [4], "a=2 b=1": [4], "a=1 b=2": [5], "a=2 b=2": [5]}, ["a changed none of these metrics."]),
        ({"a=1 b=1": [4], "a=2 b=1": [4], "a=1 b=2": [5], "a=2 b=2": [6]}, []),
        ({"a=1 b=1": [4], "a=2 b=2": [4]}, []),
    ],
)
def test_a_swept_setting_that_changed_nothing_is_named(tmp_path, errors, notes):
    table = sweep_of(tmp_path, errors)
    assert describe_missing_effects(table) == notes
    assert summarise(table)[0].note.startswith(" ".join(notes))


def test_a_value_with_more_seeds_does_not_become_the_baseline(tmp_path):
    _, differences = summarise(sweep_of(tmp_path, {"alpha=1": [4, 5], "alpha=2": [4, 6, 7]}))
    assert "alpha=1" in differences.title


def test_latex_reads_no_label_as_a_command(tmp_path):
    table = sweep_of(tmp_path, {"edit.stack=[smile,older]": [4], "edit.stack=*<a|b>--c~": [5]})
    lines = summary_text(summarise(table, columns=["e_warp"]), "tex", "").splitlines()
    assert r"{[}smile,older] & 4.00e-4 \\" in lines
    assert r"{*}\textless{}a\textbar{}b\textgreater{}{-}-c\textasciitilde{} & 5.00e-4 \\" in lines


def test_notes_explain_only_the_shown_columns_and_latex_prints_the_warnings(tmp_path):
    table = sweep_of(tmp_path, {"alpha=1": [4, 5, 6], "alpha=2": [4, 6]}).assign(change_before_motion=-0.5)

    def text(*columns):
        return summary_text(summarise(table, columns=columns), "tex", "")

    assert '% "before motion" is' in text("change_before_motion")
    assert "motion" not in text("e_warp")
    assert "A star means" in text("e_warp")
    assert "star" not in text("sharpness")
    assert "±" not in text("seeds")
    for column in ("e_warp", "lower e_warp"):
        assert rf"\par{{\footnotesize {UNEQUAL_SEEDS}\par}}" in text(column).splitlines()


def test_the_papers_table_has_the_warnings_of_the_other(tmp_path):
    sweep_of(tmp_path, {"r_factor=1 clip.start=0": [4], "r_factor=2 clip.start=0": [4], "r_factor=1 clip.start=5": [5]})
    path = tmp_path / "job00" / "metrics.json"
    write_json(path, json.loads(path.read_bytes()) | {"reconstruction": {"is_poor": True}})
    study = read_study(tmp_path)
    [results] = summarise(jobs_table(study.jobs, read_metrics(tmp_path)), study)
    assert summarise_paper(study)[1].warnings == results.warnings
    for finding in ("poor in 1 of 3", "clip.start", ONE_SEED):
        assert finding in results.note


def test_the_best_row_is_bold_within_each_edit_and_on_the_same_frames(tmp_path):
    errors = {
        "edit=smile alpha=1": [5],
        "edit=smile alpha=2": [4],
        "edit=beard alpha=1": [1],
        "edit=beard alpha=2": [2],
    }
    [results] = summarise(sweep_of(tmp_path, errors | {"edit=beard alpha=2 clip.start=3": [0.5]}))
    assert re.findall(r"\*\*(\S+)e-4", summary_text(with_columns([results], ["e_warp"]), "md", "")) == ["4.00", "1.00"]
    assert not results.best["sharpness"], "all rows have the same"
