"""The comparison of a sweep's methods, clip by clip."""

import io

import pandas as pd
import pytest
import yaml
from scipy.stats import ttest_rel
from sweeps import write_job
from tiny import ROOT

from tempcons.base.cache import write_json
from tempcons.commands.sweep import main
from tempcons.consistency.stage_names import STAGES
from tempcons.run.sweep.methods import summarise_methods
from tempcons.run.sweep.results import metrics_of, read_metrics
from tempcons.run.sweep.study import read_study
from tempcons.run.sweep.tables import methods_table
from tempcons.run.sweep.titles import TITLES, titles_of

pytestmark = pytest.mark.slow

STORED = ROOT.parent / "shared" / "stored" / "c96fc89" / "sweep"
CONTROLS = ("warp_alone", "smoothed_codes", "source_alone")
KEYS = {title: key for key, title in titles_of([*STAGES, *CONTROLS, "dvp", "recipe_paper", "frozen"]).items()}


def write(folder, settings, config=None, **methods):
    """Write a job, given each method's E_warp in 1e-4, or its metrics."""
    run = write_job(folder / f"job{len(list(folder.iterdir()))}", *settings.split())
    path = run / "config" / "config.yaml"
    path.write_text(yaml.safe_dump(yaml.safe_load(path.read_bytes()) | (config or {})), encoding="utf-8")
    rows = {name: row if isinstance(row, dict) else {"e_warp": row * 1e-4} for name, row in methods.items()}
    controls = {name: rows.pop(name) for name in CONTROLS if name in rows}
    write_json(run / "metrics.json", rows | {"controls": controls})


def sections_of(folder, **options):
    study = read_study(folder)
    return summarise_methods(methods_table(study.jobs, metrics_of(study)), study, **options)


def column(section, name="e_warp"):
    """Return a column's cells by the keys of their methods, without the stars."""
    return dict(zip(section.cells.method.map(KEYS), section.cells[name].str.removesuffix(" *"), strict=True))


def bold_rows(text, heading):
    """Return the method of each row of a Markdown table whose cell below a heading is bold."""
    headings, *rows = ([cell.strip() for cell in line.split("|")] for line in text.splitlines() if line[:2] == "| ")
    return [row[headings.index("method")] for row in rows if row[headings.index(heading)].startswith("**")]


def test_each_clip_counts_once_however_large_its_errors_and_however_many_its_seeds(tmp_path):
    write(tmp_path, "clip.path=a.mp4 seed=0", direct=1, phase2=0.8, dvp=0.5)
    write(tmp_path, "clip.path=a.mp4 seed=1", direct=1, phase2=1.0, dvp=0.5)
    write(tmp_path, "clip.path=b.mp4 seed=0", direct=100, phase2=50, dvp=70)
    means, wins = sections_of(tmp_path)
    assert column(means) == {"direct": "+0.0 ± 0.0%", "phase2": "-30.0 ± 28.3%", "dvp": "-40.0 ± 14.1%"}
    assert TITLES["phase2"] in wins.title
    assert column(wins) == {"direct": "2 of 2", "dvp": "1 of 2"}


@pytest.mark.parametrize(
    ("config", "moved"),
    [
        ({}, []),
        ({"compare": {"recipe": "paper", "residual_motion": True}}, ["recipe_paper"]),
        ({"metrics": {"same_motion_step": True}}, ["dvp", "recipe_paper"]),
    ],
)
def test_only_methods_that_agree_in_the_motion_step_are_compared(tmp_path, config, moved):
    errors = {"direct": 4, "phase2": 1, "moved": 4, "dvp": 2, "recipe_paper": 2}
    write(tmp_path, "", config, **errors, warp_alone=8, smoothed_codes=6, source_alone=1)
    with_step, without = map(column, sections_of(tmp_path))
    unmoved = {"dvp", "recipe_paper"} - set(moved)
    assert with_step == {"warp_alone": "+0%", "moved": "-50%", "smoothed_codes": "-25%"} | dict.fromkeys(moved, "-75%")
    assert without == {"direct": "+0%", "phase2": "-75%"} | dict.fromkeys(unmoved, "-50%")


def test_detail_is_better_when_it_is_closer_to_one_and_blinks_count_only_where_they_were_measured(tmp_path):
    for clip, sharpness, blinks in ("a", 0.5, 0.2), ("b", 1.5, 0.2), ("c", 1.0, None):
        ours = {"e_warp": 1e-4, "sharpness": 0.9, "blinks": blinks and 0.8}
        write(
            tmp_path,
            f"clip.path={clip}.mp4",
            direct=ours,
            phase2=ours,
            dvp=ours | {"sharpness": sharpness, "blinks": blinks},
        )
    means, wins = sections_of(tmp_path)
    assert column(wins, "sharpness") == {"direct": "0 of 3", "dvp": "2 of 3"}
    assert column(wins, "blinks")["dvp"] == "2 of 2"
    assert "blinks could be measured on only 2 of the 3 clips" in means.note


def test_settings_get_tables_of_their_own_and_a_method_that_some_clips_lack_is_named(tmp_path):
    for alpha in 1, 2:
        write(tmp_path, f"clip.path=a.mp4 alpha={alpha}", direct=4, phase2=alpha, dvp=1)
        write(tmp_path, f"clip.path=b.mp4 alpha={alpha}", direct=4, phase2=alpha)
    means = {section.title: section for section in sections_of(tmp_path)[::2]}
    for alpha, change in (1, "-75.0 ± 0.0%"), (2, "-50.0 ± 0.0%"):
        section = means[f"Without the motion step, for alpha={alpha}"]
        assert column(section) == {"direct": "+0.0 ± 0.0%", "phase2": change}
        assert "only some jobs have them: dvp." in section.note
    assert len(sections_of(tmp_path, each_clip=True)) == 4


def test_the_command_names_a_failed_clip_and_has_every_method_in_its_csv(tmp_path, capsys):
    for clip in "abc":
        write(tmp_path, f"clip.path={clip}.mp4", direct=4, phase2=1, source_alone=1)
    write_json(tmp_path / "job2" / "status.json", {"state": "failed", "error": "no face"})
    main(["table", str(tmp_path), "--methods", "--columns=e_warp"])
    assert "a job failed or is missing: c.mp4." in capsys.readouterr().out
    main(["table", str(tmp_path), "--methods", "--format=csv"])
    rows = pd.read_csv(io.StringIO(capsys.readouterr().out))
    assert list(rows.method) == 2 * ["direct", "phase2", "source_alone"]


def test_the_user_chooses_whose_wins_are_counted_and_a_star_is_a_paired_test(tmp_path, capsys):
    theirs, ours, others = [1, 2, 3], [2, 3.1, 3.9], [1.1, 2.1, 9]
    for clip, *errors in zip("abc", theirs, ours, others, strict=True):
        write(tmp_path, f"clip.path={clip}.mp4", direct=10, dvp=errors[0], phase2=errors[1], recipe_paper=errors[2])
    assert ttest_rel(theirs, ours).pvalue < 0.05 < ttest_rel(theirs, others).pvalue
    for name in ("dvp", "Deep Video Prior"):
        _, wins = sections_of(tmp_path, wins=name)
        assert list(column(wins)) == ["direct", "phase2", "recipe_paper"]
        assert list(wins.values.e_warp) == ["3 of 3 *", "3 of 3 *", "3 of 3"]
    with pytest.raises(SystemExit, match="1"):
        main(["table", str(tmp_path), "--methods", "--wins=dpv"])
    assert "dvp" in capsys.readouterr().err


@pytest.mark.parametrize("action", ["table --methods", "paper"])
def test_the_best_value_is_bold_among_the_rivals_of_the_direct_edit(tmp_path, capsys, action):
    def row(e_warp, lpips, lips):
        return {"e_warp": e_warp * 1e-4, "distance": lpips, "lip_motion": lips}

    others = {"dvp": row(5, 0.1, 1.3), "recipe_paper": row(6, 0.2, 0.5), "frozen": row(1, 0.2, 0.0)}
    write(tmp_path, "", direct=row(9, 0, 1), phase2=row(4, 0.1, 0.9), **others)
    main([*action.split(), str(tmp_path)])
    text = capsys.readouterr().out
    ours = "ours" if action == "paper" else TITLES["phase2"]
    assert bold_rows(text, "e_warp ↓") == [ours], "a frozen face doesn't compete"
    assert bold_rows(text, "lip_motion →1") == [ours]
    assert sorted(bold_rows(text, "lpips ↓")) == ["Deep Video Prior", ours]
    main([*action.split(), str(tmp_path), "--format=tex"])
    text = capsys.readouterr().out
    assert r"e\_warp $\downarrow$" in text
    assert r"\textbf{0.90" in text


def test_the_papers_table_has_a_best_value_with_the_motion_step_and_one_without(tmp_path, capsys):
    write(tmp_path, "", direct=9, phase1=2, phase2=1, moved=4, warp_alone=3, smoothed_codes=5, source_alone=0.1)
    main(["paper", str(tmp_path)])
    assert sorted(bold_rows(capsys.readouterr().out, "e_warp ↓")) == ["ours", TITLES["phase2"]]


def test_a_baseline_does_not_take_the_name_of_another_method():
    assert len(set(titles_of(["moved", "ours", "a_b", "a b"]).values())) == 4


def test_the_direct_edit_alone_is_refused(tmp_path, capsys):
    write(tmp_path, "phase=direct", direct=4, source_alone=1)
    with pytest.raises(SystemExit, match="1"):
        main(["table", str(tmp_path), "--methods"])
    assert "measured only the direct edit" in capsys.readouterr().err


@pytest.mark.skipif(not STORED.exists(), reason="needs the stored sweep of an earlier release")
def test_a_stored_sweep_compares_its_result_with_the_warped_direct_edit():
    results = read_metrics(STORED).query("is_result")
    tables = [column(section) for section in sections_of(STORED) if section.title.startswith("With the")]
    changes = [float(table["moved"].rstrip("%").split()[0]) for table in tables]
    expected = 100 * results.groupby("settings", sort=False).change_with_motion.mean()
    assert changes == pytest.approx(list(expected), abs=0.5)
