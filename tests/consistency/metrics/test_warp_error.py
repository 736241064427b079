"""The public metric, on videos whose errors are known."""

import pytest
import torch
from pans import LAI_ERROR, pan
from torchmetrics import MeanSquaredError, MetricCollection

from tempcons import DISFlow, WarpError
from tempcons.base.frames import Frames, to_images
from tempcons.consistency.metrics.evaluate import Evaluator

SOURCE, VIDEO = (to_images(pan(flicker, frames=4)) for flicker in (0, 2))


@pytest.mark.parametrize("flow", ["dis", "farneback", "raft"])
def test_each_flow_finds_the_known_errors_in_a_model_of_half_precision(flow):
    model = torch.nn.ModuleList([WarpError(flow), WarpError(flow)]).half()
    with torch.autocast("cpu"):
        own, along_source = model[0](VIDEO.half()), model[1](VIDEO.half(), SOURCE.half())
    assert [own.item(), along_source.item()] == pytest.approx([3 * LAI_ERROR, LAI_ERROR], rel=0.04)
    assert model[0].compute().dtype == torch.float32 and not model.state_dict()


def test_it_agrees_with_the_table_of_a_run():
    source, video = (Frames(pan(flicker, frames=4)) for flicker in (0, 2))
    table = Evaluator(video, [DISFlow()], None, 0, flow_size=48, source=source).measure(video).summary
    assert WarpError(size=48)(VIDEO).item() == pytest.approx(table["e_warp"])
    assert WarpError()(VIDEO, SOURCE).item() == pytest.approx(table["e_warp_lai2018"])


def test_only_the_sources_flow_exposes_a_frozen_video():
    frozen = VIDEO[:1].expand_as(VIDEO)
    assert WarpError()(frozen) == 0 and WarpError()(frozen, SOURCE) > 2 * LAI_ERROR


def test_the_range_of_the_values_does_not_matter():
    expected, unit = WarpError()(VIDEO), (VIDEO + 1) / 2
    torch.testing.assert_close(WarpError(value_range=(0, 1))(unit), expected, rtol=1e-4, atol=0)
    torch.testing.assert_close(WarpError()((255 * unit).round().byte()), expected, rtol=1e-4, atol=0)
    with pytest.warns(UserWarning, match="value_range"):
        WarpError()(unit)


def test_a_collection_averages_over_the_pairs_of_all_videos():
    metrics = MetricCollection([WarpError(), MeanSquaredError()]).clone(prefix="val/")
    metrics.update(VIDEO, SOURCE)
    metrics.update(SOURCE[:2], SOURCE[:2])
    assert metrics.compute()["val/WarpError"].item() == pytest.approx(0.75 * LAI_ERROR, rel=0.04)


def measure_in_a_process(rank, store):
    torch.distributed.init_process_group("gloo", store.as_uri(), rank=rank, world_size=2)
    metric = WarpError()
    metric.update(SOURCE[:2] if rank else VIDEO)
    store.with_name(str(rank)).write_text(str(metric.compute().item()), encoding="utf-8")
    torch.distributed.destroy_process_group()


@pytest.mark.slow
def test_processes_average_over_all_their_pairs(tmp_path):
    torch.multiprocessing.spawn(measure_in_a_process, (tmp_path / "store",), nprocs=2)
    errors = [float((tmp_path / rank).read_bytes()) for rank in "01"]
    assert errors == pytest.approx([0.75 * 3 * LAI_ERROR] * 2, rel=0.04)


@pytest.mark.parametrize(
    ("videos", "message"),
    [
        ([VIDEO.permute(0, 2, 3, 1)], "video must be"),
        ([VIDEO[:1]], "needs 2 frames"),
        ([VIDEO, SOURCE[:3]], "source must be 4x3"),
        ([255 * VIDEO], "video must lie in"),
        ([VIDEO * torch.nan], "video must lie in"),
    ],
)
def test_bad_videos_are_refused(videos, message):
    with pytest.raises(ValueError, match=message):
        WarpError().update(*videos)


def test_the_two_errors_are_never_mixed():
    metric = WarpError()
    metric.update(VIDEO)
    metric.update(VIDEO, SOURCE)
    with pytest.raises(ValueError, match="one WarpError for each"):
        metric.compute()
