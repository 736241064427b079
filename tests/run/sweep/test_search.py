"""Searches with Optuna. A stand-in replaces the pipeline: a larger alpha lowers its E_warp and raises its LPIPS."""

import re
import shlex

import pytest
from command_line import train
from sweep_app import write_results

from tempcons.errors import ConfigError
from tempcons.run.sweep.search import select_objectives

SEARCH = "-m hydra.sweeper.n_trials=3 hydra.sweeper.n_jobs=1 alpha=interval(0.01,0.15) hydra/sweeper="


@pytest.fixture
def search(tmp_path, capsys, monkeypatch, without_plots):
    """Returns how a search ended, the alphas that it tried, and those that it printed as the best."""
    pytest.importorskip("hydra_plugins.hydra_optuna_sweeper", reason="the extra 'sweeps' isn't installed")
    tried = []
    stops = []

    def pipeline(config, folder):
        tried.append(config.recipe.alpha)
        if len(tried) in stops:
            raise KeyboardInterrupt
        return write_results(folder, config.recipe.lambda_r, config.recipe.alpha)

    def run(arguments, stop_at=None):
        stops.append(stop_at)
        ended = train(shlex.split(SEARCH + arguments), capsys, tmp_path)
        best = re.findall(r"^  alpha=([\d.]+): ", ended.out.partition("Best settings")[2], re.MULTILINE)
        return ended, tried, list(map(float, best))

    monkeypatch.setattr("tempcons.run.pipeline.run_pipeline", pipeline)
    return run


@pytest.mark.slow
def test_pareto_finds_the_front_of_e_warp_and_lpips(search, tmp_path):
    ended, tried, best = search("pareto")
    assert ended.code == 0
    assert "minimize e_warp, minimize lpips" in ended.out
    assert best == sorted(tried, reverse=True)
    assert len(best) == 3
    [results] = tmp_path.rglob("optimization_results.yaml")
    assert results.read_text(encoding="utf-8").count("alpha:") == 3


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "choose"),
    [
        ("optuna", max),
        ("optuna sweep.objectives=[e_warp_reduction]", max),
        ("optuna sweep.objectives=lpips", min),
        ("optuna sweep.objectives=[lpips] hydra.sweeper.direction=maximize", max),
        ("pareto sweep.objectives=[e_warp_reduction,e_long]", max),
    ],
)
def test_each_objective_has_its_direction_unless_the_user_chooses_one(search, tmp_path, arguments, choose):
    ended, tried, best = search(arguments)
    [results] = tmp_path.rglob("optimization_results.yaml")
    assert ended.code == 0
    assert best == [choose(tried)]
    assert str(best[0]) in results.read_text(encoding="utf-8")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "message", "trials"),
    [
        ("optuna sweep.objectives=[ewarp]", "did you mean e_warp", 0),
        ("optuna sweep.objectives=[vall/e_warp]", "did you mean val/e_warp", 0),
        ("optuna sweep.objectives=[]", "is empty", 0),
        ("optuna sweep.objectives=[e_warp,lpips] hydra.sweeper.direction=minimize", "doesn't fit the objectives", 0),
        ("pareto hydra.sweeper.direction=[min,min]", "give minimize or maximize", 0),
        ("optuna sweep.objectives=[blinks]", "this trial logged no 'blinks'", 1),
        ("optuna lambda_r=-1", "no trial of the search has finished", 0),
    ],
)
def test_a_search_that_cannot_work_ends_early_with_one_error(search, arguments, message, trials):
    ended, tried, _ = search(arguments)
    assert ended.code
    assert message in ended.err.splitlines()[-1]
    assert len(tried) == trials


def test_a_later_trial_without_an_objective_is_left_out():
    logged = {"e_warp": 1.0, "distance": 2.0}
    assert select_objectives(logged, ["e_warp"]) == 1.0
    assert select_objectives(logged, ["e_warp", "distance"]) == (1.0, 2.0)
    assert select_objectives(logged, ["blinks"]) is None
    with pytest.raises(ConfigError):
        select_objectives(logged, ["blinks"], is_first=True)


@pytest.mark.slow
@pytest.mark.parametrize(("change", "trials"), [("", 4), ("hydra.sweeper.sampler.seed=1", 5)])
def test_an_interrupted_search_resumes_unless_it_gets_another_seed(search, change, trials):
    ended, _, _ = search("optuna", stop_at=2)
    assert ended.code == 130
    ended, tried, _ = search(f"optuna {change}")
    assert ended.code == 0
    assert len(tried) == trials
    assert "missing" not in ended.err
