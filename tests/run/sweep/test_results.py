"""Reading a sweep: states, tables, the paper's numbers, and the page."""

import io
import re
import shutil
from pathlib import Path
from statistics import fmean

import pandas as pd
import pytest
from sweeps import write_job, write_sweep

from tempcons.base.cache import write_json
from tempcons.commands.sweep import main
from tempcons.errors import InputError
from tempcons.run.sweep import selection
from tempcons.run.sweep.names import run_name
from tempcons.run.sweep.page import pareto_front, write_sweep_page
from tempcons.run.sweep.plot import plot_settings
from tempcons.run.sweep.results import count_states, read_jobs, read_metrics
from tempcons.run.sweep.tables import PAPER, jobs_table, paper_table

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return write_sweep(tmp_path_factory.mktemp("sweeps") / "s")


@pytest.fixture
def table1(tmp_path: Path) -> Path:
    """Two edits of the generator, the first with two seeds."""
    for seed, alpha in ((0, 0.1), (1, 0.3)):
        write_job(tmp_path / f"sketch{seed}", "edit=nada_sketch", f"seed={seed}", alpha=alpha)
    write_job(tmp_path / "pixar", "edit=nada_pixar", "seed=0")
    return tmp_path


def row(table: pd.DataFrame, **values: str) -> pd.Series:
    """The one row with these values."""
    for name, value in values.items():
        table = table[table[name] == value]
    [match] = [series for _, series in table.iterrows()]
    return match


def test_jobs_have_the_settings_that_differ(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    jobs = read_jobs(folder)
    assert list(jobs.columns) == ["state", "error", "lambda_r", "alpha"]
    assert count_states(jobs) == "4 done, 1 failed"
    main(["status", str(folder)])
    assert "clip: no such file" in capsys.readouterr().out


@pytest.mark.parametrize("name", ["overrides", "config", "hydra"])
def test_readers_wait_for_settings_that_another_command_saves_again(tmp_path, monkeypatch, name):
    job = write_job(tmp_path / "job", "alpha=0.04")
    (job / "config" / "hydra.yaml").write_text("hydra: {}", encoding="utf-8")
    path = job / "config" / f"{name}.yaml"
    content = path.read_bytes()
    monkeypatch.setattr("time.sleep", lambda seconds: path.write_bytes(content))
    path.write_bytes(b"")
    assert run_name(job) == "alpha=0.04"
    path.write_bytes(b"")
    assert set(read_metrics(tmp_path).edit) == {"smile"}


def test_named_sweep_reports_the_jobs_of_its_latest_command(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write_job(tmp_path / "a", "alpha=1", "logger.wandb=disabled")
    write_json(write_job(tmp_path / "b", "alpha=-1") / "status.json", {"state": "failed"})
    write_job(tmp_path / "c", "alpha=2")
    monkeypatch.setattr(selection, "planned_jobs", lambda folder: [("alpha=1", "logger.wandb=disabled"), ("alpha=2",)])
    assert count_states(read_jobs(tmp_path)) == "2 done, 1 failed"
    latest = read_jobs(tmp_path, latest=True)
    assert count_states(latest) == "2 done"
    assert list(latest.columns) == ["state", "error", "alpha"]


@pytest.mark.parametrize("damaged", ["status.json", "metrics.json"])
def test_a_job_with_a_damaged_file_is_missing(tmp_path: Path, damaged: str) -> None:
    write_job(tmp_path / "a", "alpha=1")
    (write_job(tmp_path / "b", "alpha=2") / damaged).write_text("{ broken", encoding="utf-8")
    assert count_states(read_jobs(tmp_path)) == "1 done, 1 missing"


def test_table_in_every_format(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    main(["table", str(folder)])
    output = capsys.readouterr()
    assert re.search(r"\| 0.5 +\| 0.04 +\| 1.07e-4 +\| -88% ", output.out)
    assert "1 failed" in output.err
    assert output.out.startswith("`tempcons -m")
    main(["table", str(folder), "--format", "csv"])
    rows = pd.read_csv(io.StringIO(capsys.readouterr().out))
    assert len(rows) == 4
    assert rows.e_warp[0] == pytest.approx(1e-4 * 1.5 / 1.4, rel=1e-12)
    main(["table", str(folder), "--format", "tex"])
    assert r"e\_warp" in capsys.readouterr().out


def test_the_papers_averages_are_those_of_its_rows() -> None:
    edits = PAPER[PAPER.table.isin(["1", "2"]) & (PAPER.method != "direct")]
    is_average = edits.row == "average"
    means = edits[~is_average].groupby(["table", "method"]).e_warp.mean()
    printed = edits[is_average].set_index(["table", "method"]).e_warp
    assert len(means) == 5
    assert (means - printed).abs().max() < 0.6e-4


def test_a_paper_table_has_both_numbers_and_the_controls(table1: Path) -> None:
    table = paper_table(read_metrics(table1), "1")
    ours = row(table, edit="nada_sketch", method="ours")
    assert ours.e_warp == pytest.approx(fmean([1e-4, 0.5e-4]))
    assert (ours["e_warp (paper)"], ours["LPIPS (paper)"]) == (0.0085, 0.1314)
    # Over edits, whatever number of seeds they have.
    assert row(table, edit="average", method="ours").e_warp == pytest.approx(fmean([0.75e-4, 1e-4]))
    assert {"smoothed_codes", "flow_warped_mean", "direct"} <= set(table.method)
    assert {"e_warp_2", "e_long", "distance", "sharpness", "motion"} <= set(table.columns)


def test_paper_recipe_is_shown_with_the_published_numbers(table1: Path) -> None:
    metrics = read_metrics(table1).replace({"method": {"phase1": "recipe_paper"}})
    assert row(paper_table(metrics, "1"), edit="nada_pixar", method="recipe_paper")["e_warp (paper)"] == 0.0025


def test_the_trade_offs_legend_names_the_marker_of_each_job(folder: Path) -> None:
    table = jobs_table(read_jobs(folder), read_metrics(folder))
    [axes] = (axes for axes in plot_settings(table).axes if axes.get_title().startswith("E_warp against"))
    legend = axes.get_legend()
    values = {line.get_marker(): text.get_text() for line, text in zip(legend.get_lines(), legend.texts, strict=True)}
    shown = {(values[line.get_marker()], *line.get_xydata()[0]) for line in axes.lines if line.get_markersize()}
    assert shown == set(zip(table.lambda_r, table.lpips, table.change, strict=True))


def test_the_plot_has_a_line_for_each_value_of_the_second_setting(folder: Path, tmp_path: Path) -> None:
    table = jobs_table(read_jobs(folder), read_metrics(folder))
    axes = plot_settings(table).axes[0]
    assert [label.get_text() for label in axes.get_xticklabels()] == ["0.5", "3"]
    assert [line.get_label() for line in axes.containers] == ["alpha=0.04", "alpha=0.12"]
    assert axes.lines[1].get_ydata() == pytest.approx(table[table.alpha == "0.12"].change.to_numpy())
    main(["plot", str(folder), "--out", str(tmp_path / "new")])
    assert (tmp_path / "new" / "s.png").read_bytes().startswith(b"\x89PNG")
    with pytest.raises(InputError, match="no setting differs"):
        plot_settings(table.drop(columns=["lambda_r", "alpha"]))


def test_table_3_tells_the_phases_apart(tmp_path: Path) -> None:
    for edit in ("surprised", "nada_sketch"):
        for phase in ("direct", "latent", "generator", "both"):
            write_job(tmp_path / f"{edit}-{phase}", f"edit={edit}", f"phase={phase}")
    assert {"ours, latent", "ours, both"} <= set(paper_table(read_metrics(tmp_path)).method)
    table = paper_table(read_metrics(tmp_path), "3")
    assert row(table, domain="in", method="direct").e_warp == 9e-4
    assert row(table, domain="in", method="latent")["e_warp (paper)"] == 0.0064
    assert row(table, domain="out", method="both")["e_warp (paper)"] == 0.0076


def test_several_clips_have_a_standard_error(tmp_path: Path) -> None:
    for clip, alpha in (("a/talk.mp4", 0.1), ("b/talk.mp4", 0.3)):
        write_job(tmp_path / clip[0], f"clip.path={clip}", alpha=alpha)
    assert row(paper_table(read_metrics(tmp_path)), method="ours").e_warp_sem == pytest.approx(0.25e-4)


def test_paper_table_without_matching_jobs_is_an_error(table1: Path, capsys: pytest.CaptureFixture[str]) -> None:
    main(["paper", str(table1), "--table", "1"])
    with pytest.raises(SystemExit):
        main(["paper", str(table1), "--table", "2"])
    assert capsys.readouterr().err.count("error:") == 1


def test_pareto_front() -> None:
    jobs = pd.DataFrame([(3, 1), (1, 3), (2, 2), (2, 3), (3, 1)], columns=["distance", "e_warp"])
    assert pareto_front(jobs).e_warp.tolist() == [3, 2, 1]


@pytest.mark.usefixtures("without_plots")
def test_the_page_shows_every_job(folder: Path) -> None:
    html = write_sweep_page(folder).read_text(encoding="utf-8")
    assert html.count('<figure data-name="direct') == 1, "the same for all jobs"
    for index in range(4):
        assert html.count(f'<figure data-name="job{index}"') == html.count(f'href="job{index}/report.html"') == 1
    assert "clip: no such file &lt;i&gt;" in html
    assert "<i>" not in html
    assert " style=" not in html


@pytest.mark.usefixtures("without_plots")
def test_a_page_without_videos(folder: Path, tmp_path: Path) -> None:
    copy = Path(shutil.copytree(folder, tmp_path / "copy", ignore=shutil.ignore_patterns("*.mp4")))
    html = write_sweep_page(copy).read_text(encoding="utf-8")
    assert "<figure" not in html
    assert "1.07e-4" in html


def test_sweep_without_finished_jobs_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(InputError, match="no jobs"):
        read_jobs(tmp_path)
    (write_job(tmp_path / "a", "alpha=1") / "status.json").unlink()
    (tmp_path / "a" / "config" / "hydra.yaml").write_text("hydra:\n  mode: MULTIRUN\n", encoding="utf-8")
    with pytest.raises(InputError, match="none of 1 jobs is finished"):
        write_sweep_page(tmp_path)
