"""Means over clips, and the comparison of settings clip by clip."""

import io
import json
import shutil

import numpy as np
import pandas as pd
import pytest
from scipy.stats import ttest_rel
from sweeps import plain, sweep_of
from tiny import ROOT

from tempcons.base.cache import write_json
from tempcons.commands.sweep import main
from tempcons.run.sweep import page
from tempcons.run.sweep.study import read_study
from tempcons.run.sweep.summary import NO_MEANS, summarise

pytestmark = pytest.mark.slow

STORED = ROOT.parent / "shared" / "stored" / "c96fc89" / "sweep"


def study(folder, first, second):
    """Write a sweep of two settings, given E_warp in 1e-4 by clip and seed. All clips have the same file name."""
    errors = {}
    for alpha, clips in enumerate((first, second), 1):
        errors |= {
            f"clip.path={clip}/talk.mp4 alpha={alpha}": seeds for clip, seeds in zip("abcd", clips, strict=False)
        }
    return sweep_of(folder, errors)


def test_seeds_are_not_independent_clips(tmp_path):
    first = np.array([[2, 2.1, 1.9], [5, 5.1, 4.9], [8, 8.1, 7.9]])
    second = first - [[0.1], [0.5], [0.9]]
    assert ttest_rel(first.ravel(), second.ravel()).pvalue < 0.05 < ttest_rel(first.mean(1), second.mean(1)).pvalue
    results, differences = summarise(study(tmp_path, first, second))
    assert list(results.cells.clips) == ["3", "3"]
    assert list(results.cells.e_warp) == ["(5.00 ± 3.00)e-4", "(4.50 ± 2.60)e-4"]
    assert differences.title == "Differences from alpha=1, clip by clip"
    assert list(differences.cells.e_warp) == ["(-0.50 ± 0.40)e-4"]


def test_all_rows_cover_the_same_clips(tmp_path, capsys):
    table = study(tmp_path, [[2], [4], [90], [None]], [[1], [3.01], [None], [None]])
    results, differences = summarise(table, read_study(tmp_path))
    assert results.cells.e_warp[1] == "(3.00 ± 1.41)e-4"
    assert differences.cells.e_warp[2].endswith("*")
    assert "failed or is missing: c/talk.mp4; d/talk.mp4." in results.note
    main(["paper", str(tmp_path), "--format=csv"])
    output = capsys.readouterr()
    ours = pd.read_csv(io.StringIO(output.out)).query("method == 'ours'")
    assert sorted(ours.e_warp) == pytest.approx([2.005e-4, 3e-4])
    assert list(ours.clips) == [2, 2]
    assert "c/talk.mp4; d/talk.mp4" in output.err


def test_a_metric_that_one_job_lacks_loses_that_clip_in_all_rows(tmp_path, capsys):
    study(tmp_path, [[2], [4], [90]], [[1], [3], [80]])
    path = tmp_path / "job50" / "metrics.json"
    document = json.loads(path.read_bytes())
    document["phase2"]["e_warp"] = None
    write_json(path, document)
    main(["table", str(tmp_path)])
    text = capsys.readouterr().out
    assert "(3.00 ± 1.41)e-4" in text
    assert "e_warp could be measured on only 2 of the 3 clips" in text


def test_one_common_clip_gives_no_means(tmp_path):
    [results] = summarise(study(tmp_path, [[2], [4]], [[1], [None]]))
    assert list(results.cells.e_warp) == ["2.00e-4", "4.00e-4", "1.00e-4"]
    assert NO_MEANS in results.note


def test_the_page_plots_the_means_and_keeps_each_clip(tmp_path, monkeypatch):
    study(tmp_path, [[1, 3], [4, None], [90]], [[1, 1], [3, 3], [None]])
    figures = []
    monkeypatch.setattr(page, "plot_url", lambda rows, _, draw=page.draw_pareto: figures.append(draw(rows)))
    html = page.write_sweep_page(str(tmp_path)).read_text(encoding="utf-8")
    assert [text.xy[1] for text in figures[0].axes[0].texts] == pytest.approx([3e-4, 2e-4])
    for text in ("clip by clip", "90.00e-4", "means lack a seed", 'href="job20/report.html"'):
        assert text in html


def test_spreadsheets_read_the_names_of_clips_as_text(tmp_path):
    sweep_of(tmp_path / "s", {"clip.path=-1+1.mp4": [1], "clip.path='Zoé.mp4'": [2]})
    main(["table", str(tmp_path / "s"), "--out", str(tmp_path)])
    assert (tmp_path / "s.csv").read_text(encoding="utf-8").startswith("\ufeffjob,")
    assert sorted(pd.read_csv(tmp_path / "s.csv")["clip.path"]) == ["./-1+1.mp4", "Zoé.mp4"]


@pytest.mark.skipif(not STORED.exists(), reason="no stored sweeps")
def test_a_stored_sweep_of_two_clips_keeps_its_figures(tmp_path, capsys):
    folder = str(shutil.copytree(STORED, tmp_path / "sweep"))

    def errors(*flags):
        main(["table", folder, "--columns=e_warp", *flags])
        return [line.split("|")[-2].strip() for line in plain(capsys.readouterr().out).splitlines() if "e-4" in line]

    assert errors("--each-clip") == ["4.78e-4", "0.68e-4", "1.38e-4", "0.37e-4"]
    assert errors() == ["(3.08 ± 2.40)e-4", "(0.53 ± 0.22)e-4", "(-2.55 ± 2.18)e-4"]


def test_each_clip_is_compared_on_the_seeds_that_both_rows_have(tmp_path):
    results, differences = summarise(study(tmp_path, [[1, 5], [2, 6.1], [3, 7.2]], [[1, None], [2, None], [3, None]]))
    assert "lack a seed" in results.note
    assert differences.cells.loc[2, ["lower e_warp", "e_warp"]].tolist() == ["0 of 3", "(+0.00 ± 0.00)e-4"]
