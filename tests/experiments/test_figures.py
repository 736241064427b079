"""The command that measures the docs' figures: it resumes, names its commit, and writes only its own blocks."""

import re
import subprocess
from dataclasses import replace

import pandas as pd
import pytest
import torch
import yaml
from sweeps import write_job

from experiments.benchmarks.quality import PAIRS, read_pairs
from experiments.benchmarks.tables import HELD_OUT
from experiments.figures.manual import PAGES, TABLES, format_blocks, format_headline, format_table
from experiments.figures.measure import Measurement
from experiments.figures.pages import BLOCK, fill_pages
from experiments.figures.raw import RAW, measured_commit, read_rows, save_job
from experiments.paper import jobs, study
from experiments.paper.bfloat16 import RoundedProducts
from experiments.paper.tables import COMPARED, LITERAL, error_cell, with_changes, with_shared_start
from experiments.table import Job, Options, Table, markdown
from tempcons.api import compose
from tempcons.base.cache import write_json
from tempcons.base.settings.folders import CONF
from tempcons.base.settings.hydra_internals import expand_jobs
from tempcons.editing.inversion.methods import inversion_name
from tempcons.errors import InputError

pytestmark = pytest.mark.slow

OTHER_COLUMNS = dict(job="a", edit="a", clip="a", seed=0, lpips=0.1, coarse_detail=1.0, blinks=float("nan"))
PAGE = "before\n<!-- figures: speed -->\n{}\n<!-- end -->\nafter\n"


def table_of(**programs):
    """A table whose jobs each run a line of Python, and have what it prints as their row."""

    def job(name):
        return Job(
            name, lambda _: [["-c", programs[name]]], lambda folder: [{"text": (folder / "log.txt").read_text()}]
        )

    return Table("speed", lambda options: map(job, programs), str)


@pytest.fixture
def measurement(tmp_path):
    return Measurement(Options(tmp_path, tmp_path / "cache"), tmp_path, tmp_path / "out", "0012345", "a machine")


def stored(measurement):
    rows = read_rows(measurement.raw / "speed.csv")
    return list(zip(rows.job, rows.commit, rows.text.str.strip(), strict=True))


def test_a_failed_job_stops_no_other_and_is_the_only_one_that_another_machine_repeats(measurement, tmp_path):
    with pytest.raises(InputError, match=r"1 of 2 jobs failed.*log\.txt"):
        measurement.measure([table_of(a="exit(1)", b="print('first')")])
    replace(measurement, out=tmp_path / "elsewhere").measure([table_of(a="print('second')", b="print('second')")])
    assert stored(measurement) == [("a", "0012345", "second"), ("b", "0012345", "first")]


@pytest.mark.parametrize(("keeps", "row"), [(True, ("a", "0012345", "first")), (False, ("a", "1e10000", "second"))])
def test_another_commit_measures_again_unless_it_keeps_earlier_rows(measurement, keeps, row):
    measurement.measure([table_of(a="print('first')")])
    later = replace(measurement, commit="1e10000", keeps_earlier=keeps)
    later.measure([table_of(a="print('second')", b="print('second')")])
    assert stored(measurement) == [row, ("b", "1e10000", "second")]


def test_a_video_is_preferred_to_other_files_of_its_name(tmp_path):
    for name in "talk.json", "talk.jpg", "talk.mp4", "talk.png", "keyframe.png":
        (tmp_path / name).touch()
    options = Options(tmp_path, tmp_path / "cache")
    assert (options.clip("talk").name, options.clip("keyframe").name) == ("talk.mp4", "keyframe.png")


def test_a_missing_clip_is_reported_before_any_job_runs(measurement):
    with pytest.raises(InputError, match="no clip speaker"):
        measurement.measure([table_of(a="print('first')"), TABLES["table1"]])
    assert not measurement.out.exists()


@pytest.mark.parametrize("name", ["table1", "table2", "table3", "paper_setting", "parts", "sweep", "styles", "edits"])
def test_the_methods_jobs_are_accepted_runs_on_neighbouring_frames(name, tmp_path):
    for clip in (*jobs.STARTS, *jobs.STYLE_CLIPS.values(), *jobs.CASES.values()):
        (tmp_path / f"{clip}.mp4").touch()
    *_, job = TABLES[name].jobs(Options(tmp_path, tmp_path))
    _, *settings = job.commands(tmp_path)[0]
    config = compose(*expand_jobs([setting for setting in settings if setting != "-m"])[-1])
    assert config.clip.num_frames == (48 if name in jobs.EDITS else None)
    assert config.renders_every_frame


@pytest.mark.parametrize("name", ["table1", "table2", "flow"])
def test_the_jobs_with_the_published_raft_are_accepted_as_they_are_typed(name, tmp_path):
    for clip in jobs.STARTS:
        (tmp_path / f"{clip}.mp4").touch()
    job = next(job for job in TABLES[name].jobs(Options(tmp_path, tmp_path)) if re.search("written|publ", job.name))
    _, _, *settings = job.commands(tmp_path)[0]
    config = compose(*settings)
    assert config.family.flow.weights == "raft-small"
    assert config.recipe.lambda_eps == (1 if name == "flow" else 10)


def test_the_pages_show_the_raw_files():
    assert {name: text for page in PAGES for name, text in BLOCK.findall(page.read_text("utf-8"))} == format_blocks(RAW)


def test_a_block_is_replaced_unless_a_figure_has_none(tmp_path):
    page = tmp_path / "page.md"
    page.write_text(PAGE.format("old\ntable"))
    fill_pages([page], {"speed": "new"})
    with pytest.raises(InputError, match="memory"):
        fill_pages([page], {"speed": "newer", "memory": "1"})
    assert page.read_text() == PAGE.format("new")


def test_the_commit_is_the_last_that_changed_the_code(tmp_path):
    def git(*arguments):
        author = "-c", "user.name=test", "-c", "user.email=test@example.org"
        return subprocess.check_output(["git", *author, *arguments], cwd=tmp_path, text=True).strip()

    git("init")
    for name in ("train.py", "README.md"):
        (tmp_path / name).touch()
        git("add", name)
        git("commit", "-m", name)
    assert measured_commit(tmp_path) == git("rev-parse", "--short", "HEAD~")
    (tmp_path / "train.py").write_text("changed")
    with pytest.raises(InputError, match="commit it"):
        measured_commit(tmp_path)


def test_a_mean_change_is_the_mean_of_the_runs_changes():
    rows = pd.DataFrame({"job": list("aabb"), "method": 2 * ["direct", "phase2"], "e_warp": [1e-4, 9e-5, 1e-3, 5e-4]})
    cells = {method: error_cell(runs, "e_warp") for method, runs in with_changes(rows).groupby("method")}
    assert cells == {"direct": "5.50 ± 6.36", "phase2": "-30 ± 28 %"}


def rows_of_edit(edit, direct, others, as_written=None):
    """The rows of an edit in Table 1, given their E_warp. ``as_written`` is that of a direct edit and its result."""
    methods = [method for method in COMPARED if method != LITERAL]
    rows = pd.DataFrame({"job": edit, "method": methods, "e_warp": [direct, *[others] * (len(methods) - 1)]})
    if as_written:
        literal = {"job": edit + jobs.AS_WRITTEN_SUFFIX, "method": ["direct", "phase2"], "e_warp": as_written}
        rows = pd.concat([rows, pd.DataFrame(literal)], ignore_index=True)
    return rows.assign(**OTHER_COLUMNS | {"job": rows.job, "edit": edit}, is_result=rows.method == rows.method.iloc[-1])


def test_the_papers_changes_stand_beside_those_of_its_methods():
    lines = TABLES["table1"].format(rows_of_edit("a", 2e-4, 1e-4, as_written=[10e-4, 9e-4])).splitlines()
    assert lines[2].startswith("| direct edit | 2.00 |")
    assert lines[3] == "| Deep Video Prior | -50 % | 0.100 | - | -61 %, 0.197 |"
    assert lines[4] == "| the paper as written | -10 % | 0.100 | - | -22 %, 0.128 |"
    assert lines[5] == "| `recipe=paper` | -50 % | 0.100 | - | -22 %, 0.128 |"
    assert lines[6] == "| our phases | -50 % | 0.100 | - | - |"


def test_the_studys_clips_take_the_papers_ten_edits_in_turn_with_one_anchor_and_motion_step():
    names = sorted(path.stem for path in (CONF / "clip" / study.FOLDER).glob("*.yaml"))
    grid = yaml.safe_load((CONF / "experiment" / f"{study.NAME}.yaml").read_bytes())["hydra"]["sweeper"]["params"]
    assert grid["clip"].split(", ") == [f"{study.FOLDER}/{name}" for name in names]
    configs = [compose(f"experiment={study.NAME}", f"clip={study.FOLDER}/{name}") for name in names]
    assert [config.edit.name for config in configs] == 2 * sorted(jobs.EDITS["table3"])
    for name, config in zip(names, configs, strict=True):
        assert (config.clip.path, config.clip.num_frames) == (f"data/{study.FOLDER}/{name}.mp4", 32)
        assert config.domain == ("out" if config.edit.name in jobs.OUT_OF_DOMAIN else "in")
        assert config.compare.typical_anchor == config.recipe.typical_anchor
        assert config.metrics.same_motion_step


def test_the_papers_pipeline_runs_on_the_studys_crops_with_its_own_inversion_and_nothing_of_ours(tmp_path):
    (tmp_path / "lively.mp4").touch()
    [job] = (job for job in study.TABLE.jobs(Options(tmp_path, tmp_path)) if job.name == "lively-rivals")
    ours, papers = (compose(*settings) for _, _, *settings in job.commands(tmp_path))
    assert (papers.clip, papers.align, papers.edit, papers.sweep) == (ours.clip, ours.align, ours.edit, ours.sweep)
    assert papers.recipe == ours.compare
    assert [inversion_name(config.inversion) for config in (ours, papers)] == ["joint", "encoder"]
    assert not papers.is_compared


def test_the_studys_first_pass_lacks_nothing_but_the_rivals():
    first, whole = (compose(f"experiment={name}", "clip=people/lively") for name in (study.CONTROLS, study.NAME))
    differing = {name for name, value in whole.composed.items() if first.composed.get(name) != value}
    assert differing == {"compare", "baselines", "sweep"}
    assert (first.compare, first.baselines) == (None, {})


def test_a_gpu_measures_the_study_with_a_cpus_size_and_budget(tmp_path, monkeypatch):
    monkeypatch.setattr("tempcons.networks.training.gpu.gpu_problem", lambda: None)
    (tmp_path / "lively.mp4").touch()
    experiments = study.CONTROLS, study.NAME, study.OF_PAPER
    for _, _, *settings in study.clip_commands(Options(tmp_path, tmp_path), "lively", experiments, tmp_path):
        config = compose(*settings)
        assert config.trainer.uses_gpu
        assert (config.family.size, config.composed["budget"]["name"]) == (256, "standard")


@pytest.mark.parametrize(("clip", "default_error"), [("profile", 1), ("speaker", 2)])
def test_a_clips_rows_mark_the_default_motion_step_and_keep_the_papers_pipeline_apart(tmp_path, clip, default_error):
    """An edit of the codes, such as that of `profile`, has the motion step by default. A style lacks it."""
    runs = [(study.NAME, "true", 1), (study.NAME, "false", 2), (study.OF_PAPER, "false", 3)]
    for name, has_step, error in runs:
        folder = tmp_path / jobs.SWEEPS / study.NAME / f"job{error}"
        write_job(folder, f"experiment={name}", f"residual_motion={has_step}")
        errors = {"direct": 10 * error, "phase1": 5 * error, "phase2": error}
        write_json(folder / "metrics.json", {method: {"e_warp": value} for method, value in errors.items()})
    rows = pd.DataFrame(study.clip_rows(clip, study.NAME, tmp_path))
    assert dict(rows.loc[rows.is_default, ["method", "e_warp"]].values) == {
        "direct": 10 * default_error,
        "phase1": 5 * default_error,
        "phase2": default_error,
        "paper_direct": 30,
        "paper_pipeline": 3,
    }


def test_a_sweep_of_one_experiment_gives_its_rows(tmp_path):
    for has_step, error in ("true", 1), ("false", 2):
        folder = tmp_path / jobs.SWEEPS / study.CONTROLS / f"job{error}"
        write_job(folder, f"experiment={study.CONTROLS}", f"residual_motion={has_step}")
        write_json(folder / "metrics.json", {"direct": {"e_warp": 10 * error}, "phase2": {"e_warp": error}})
    rows = pd.DataFrame(study.clip_rows("profile", study.CONTROLS, tmp_path))
    assert dict(rows.loc[rows.is_default, ["method", "e_warp"]].values) == {"direct": 10, "phase2": 1}


def rows_of_clip(clip, default_has_step, errors, moved_errors):
    """The raw rows of a clip in the study, given each method's E_warp in 1e-4 without and with the motion step."""
    rows = [(False, method, False, error) for method, error in errors.items()]
    rows += [(True, method, False, errors[method]) for method in ("source_alone", "direct", "phase2")]
    rows += [(True, method, True, error) for method, error in moved_errors.items()]
    rows = pd.DataFrame(rows, columns=["residual_motion", "method", "has_motion_step", "e_warp"])
    is_default = (rows.residual_motion == default_has_step) | (rows.method == "paper_pipeline")
    return rows.assign(clip=clip, e_warp=1e-4 * rows.e_warp, sharpness=0.5, is_default=is_default)


def test_the_headline_has_absolute_errors_of_what_a_user_gets_and_no_method_that_a_clip_lacks():
    errors = {"source_alone": 1, "direct": 4, "phase2": 2, "frozen": 0, "paper_pipeline": 7}
    style = rows_of_clip("style", False, errors | {"dvp": 1}, {"warp_alone": 50, "moved": 50, "frozen": 50})
    of_codes = rows_of_clip("of_codes", True, errors, {"warp_alone": 6, "moved": 3, "frozen": 1})
    assert study.headline(pd.concat([style, of_codes])).splitlines()[2:] == [
        "| the source | 1.00 | - |",
        "| the paper's pipeline | 7.00 | 0.50 |",
        "| our inversion, not steadied | 5.00 | 0.50 |",
        "| a frozen face | 0.50 | 0.50 |",
        "| **tempcons** | 2.50 | 0.50 |",
    ]


def save_pass(raw, job, commit, **errors):
    """Save a job of the study, and return README's table and the manual's."""
    errors |= {"source_alone": 1, "direct": 8}
    rows = rows_of_clip(job.removesuffix("-rivals"), False, errors, {"warp_alone": 8, "moved": errors["phase2"]})
    save_job(raw / f"{study.NAME}.csv", job, rows.to_dict("records"), commit, "a machine")
    return format_headline(raw), format_table(raw, study.NAME)


def test_the_second_pass_replaces_the_first_once_it_has_all_clips(tmp_path):
    save_pass(tmp_path, "a", "new", phase2=2)
    first = save_pass(tmp_path, "b", "new", phase2=2)
    assert "| **tempcons** | 2.00 |" in first[0]
    assert save_pass(tmp_path, "a-rivals", "new", phase2=4, dvp=1) == first
    headline, _ = save_pass(tmp_path, "b-rivals", "new", phase2=4, dvp=1)
    assert "| Deep Video Prior | 1.00 |" in headline
    assert "| **tempcons** | 4.00 |" in headline


def test_the_studys_tables_never_mix_two_commits(tmp_path):
    save_pass(tmp_path, "a-rivals", "earlier", phase2=4, dvp=1)
    earlier = save_pass(tmp_path, "b-rivals", "earlier", phase2=4, dvp=1)
    assert save_pass(tmp_path, "b", "later", phase2=2) == earlier
    headline, tables = save_pass(tmp_path, "a", "later", phase2=2)
    assert "| **tempcons** | 2.00 |" in headline
    assert "commit later" in headline
    assert "earlier" not in headline + tables


def test_the_studys_changes_start_at_the_warped_direct_edit_and_weight_all_clips_equally():
    errors = {"source_alone": 1, "direct": 9, "phase2": 2}
    calm = rows_of_clip("calm", True, errors, {"warp_alone": 1, "moved": 0.9})
    flickering = rows_of_clip("flickering", True, errors, {"warp_alone": 10, "moved": 5})
    assert "| **tempcons** | -30 ± 28 % | 0.50 ± 0.00 |" in study.study_tables(pd.concat([calm, flickering]))


def test_one_nearly_still_mouth_does_not_decide_the_studys_figure_for_the_lips():
    rows = rows_of_clip("a", True, {"source_alone": 1, "direct": 2, "phase2": 1}, {"warp_alone": 2, "moved": 1})
    clips = [rows.assign(clip=name, lip_motion=lips) for name, lips in {"a": 0.6, "b": 0.8, "still": 9.0}.items()]
    assert "| **tempcons** | -50 ± 0 % | 0.50 ± 0.00 | 0.80 |" in study.study_tables(pd.concat(clips))


def test_each_seed_has_its_own_direct_edit_which_all_its_jobs_must_share():
    rows = pd.DataFrame({"job": "a", "edit": "e", "seed": [0, 0, 1, 1], "method": 2 * ["direct", "phase2"]})
    rows = rows.assign(e_warp=[4.0, 2.0, 8.0, 2.0])
    assert with_shared_start(rows).e_warp_change.tolist() == [0, -0.5, 0, -0.75]
    with pytest.raises(InputError, match="different direct edits"):
        with_shared_start(rows.assign(job=list("aabb"), seed=0))


def test_emulated_bfloat16_rounds_as_the_real_one_does():
    images = torch.randn(1, 8, 16, 16).bfloat16()
    kernels = torch.randn(4, 8, 3, 3).bfloat16()
    with RoundedProducts():
        emulated = torch.conv2d(images, kernels)
    torch.testing.assert_close(emulated, torch.conv2d(images, kernels), atol=0.1, rtol=0.02)


def test_table_3_has_a_row_for_each_measured_phase():
    rows = pd.DataFrame({"method": ["direct", "phase1", "phase2"], "e_warp": [2e-4, 1.8e-4, 1e-4]})
    rows = rows.assign(domain="in", phase="both", is_result=[False, False, True], **OTHER_COLUMNS)
    lines = TABLES["table3"].format(rows).splitlines()[2:]
    assert lines == ["| in-domain, both phases | 1 | -50 % | 0.100 | - | -59 %, 0.125 |"]


def test_missing_values_are_dashes():
    table = markdown("clip", {"a": {"x": 1.234, "y": None}, "b": {"y": 7}})
    assert table.splitlines()[2:] == ["| a | 1.23 | - |", "| b | - | 7 |"]


def test_the_benchmark_has_all_held_out_clips():
    assert set(HELD_OUT) <= {clip for clip, *_ in read_pairs(PAIRS).values()}
