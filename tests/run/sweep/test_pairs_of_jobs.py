"""The jobs of a clip are averaged over the pairs that all of them have."""

import pytest
from sweeps import write_job

import tempcons
from tempcons.base.cache import write_json
from tempcons.commands.sweep import main
from tempcons.consistency.metrics.evaluate import PER_FRAME, VideoMetrics, on_common_pairs
from tempcons.errors import InputError
from tempcons.run.metrics.columns import per_frame_csv
from tempcons.run.sweep.study import read_study

pytestmark = pytest.mark.slow

DIRECT = [4, 6, 50]


def write(folder, settings, result, first=0, anchor=0, **controls):
    """Write a job as a run measures it, given each pair's error. None is a pair that the flow has lost."""

    def video(errors):
        keys = *PER_FRAME, "e_warp/other", "motion_px/other"
        rows = [{"frame": first + t} | dict.fromkeys(keys, error) for t, error in enumerate(errors)]
        return VideoMetrics({"second_flow": {"other": {}}}, [row | {"e_warp_lai2018": 1.0} for row in rows])

    run = write_job(folder / f"job{len(list(folder.iterdir()))}", *settings.split())
    errors = {"direct": DIRECT, "phase2": result, **controls}
    videos = on_common_pairs({name: video(values) for name, values in errors.items()}, controls)
    summaries = {name: metrics.relative_to(videos["direct"]).summary for name, metrics in videos.items()}
    of_controls = {name: summaries.pop(name) for name in controls}
    write_json(run / "metrics.json", summaries | {"controls": of_controls, "conditions": {"anchor": anchor}})
    (run / "per_frame.csv").write_bytes(per_frame_csv(videos))
    return run


def results(folder, metric="e_warp"):
    return list(tempcons.read_jobs(folder, metrics=True).sort_index()[metric])


def test_a_job_does_not_win_by_losing_its_worst_pair(tmp_path, capsys):
    write(tmp_path, "alpha=1", [1, 3, 20])
    write(tmp_path, "alpha=2", [2, 4, None])
    for metric in ("e_warp", "e_warp_2", "e_long"):
        assert results(tmp_path, metric) == [2, 3]
    assert results(tmp_path, "change") == pytest.approx([-0.6, -0.4])
    assert results(tmp_path, "motion") == pytest.approx([0.4, 0.6])
    for action in (["table"], ["table", "--methods"], ["paper"], ["table", "--format=csv"]):
        main([*action, str(tmp_path)])
        assert "2 of 3 in" in "".join(capsys.readouterr())


def test_other_clips_frames_and_anchors_keep_their_pairs(tmp_path):
    write(tmp_path, "clip.path=a.mp4", [2, 4, None])
    write(tmp_path, "clip.path=b.mp4", [1, 3, 20])
    write(tmp_path, "clip.path=a.mp4 clip.start=1", [1, 3, 20], first=1)
    write(tmp_path, "clip.path=a.mp4 anchor=1", [1, 3, 20], anchor=1)
    assert results(tmp_path) == [3, 8, 8, 2]
    assert results(tmp_path, "e_long") == [3, 8, 8, 8]


def test_a_control_takes_no_pairs_and_equal_pairs_need_no_warning(tmp_path):
    write(tmp_path, "alpha=1", [1, 3, None], smoothed_codes=[None, 1, 1])
    write(tmp_path, "alpha=2", [2, 4, None], smoothed_codes=[1, 2, 9])
    assert results(tmp_path) == [2, 3]
    controls = tempcons.read_metrics(tmp_path).query("method == 'smoothed_codes'").sort_values("job")
    assert list(controls.e_warp.fillna(-1)) == [-1, 1.5]
    assert not read_study(tmp_path).warnings_on_pairs


def test_jobs_without_a_common_pair_have_no_error(tmp_path, capsys):
    write(tmp_path, "alpha=1", [1, None, None])
    write(tmp_path, "alpha=2", [None, 4, 5])
    assert tempcons.read_metrics(tmp_path)[["e_warp", "motion"]].isna().all(axis=None)
    main(["table", str(tmp_path)])
    assert "0 of 3 in" in capsys.readouterr().out


def test_missing_values_of_the_frames_are_named_and_damaged_ones_refused(tmp_path):
    path = write(tmp_path, "alpha=1", [1, 3, 20]) / "per_frame.csv"
    write(tmp_path, "alpha=2", [2, 4, None])
    path.write_text("variant,frame\ndirect,one", encoding="utf-8")
    with pytest.raises(InputError, match=r"per_frame\.csv"):
        read_study(tmp_path)
    path.unlink()
    [warning] = read_study(tmp_path).warnings_on_pairs
    assert "job0" in warning
    assert results(tmp_path) == [8, 3]
