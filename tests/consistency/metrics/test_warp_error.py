"""The public metric, on videos whose errors are known."""

import pytest
import pytorch_lightning as pl
import torch
from pans import LAI_ERROR, pan
from pretend_gpu import pretended_gpu
from torchmetrics import MeanSquaredError, MetricCollection

from tempcons import DISFlow, WarpError, e_warp
from tempcons.base.frames import Frames, to_images
from tempcons.consistency.metrics.evaluate import Evaluator
from tempcons.networks import raft

SOURCE = to_images(pan(0, frames=4))
VIDEO = to_images(pan(2, frames=4))


@pytest.mark.parametrize("flow", ["dis", "farneback", "raft"])
def test_each_flow_finds_the_known_errors_in_a_model_of_half_precision(flow):
    model = torch.nn.ModuleList([WarpError(flow), WarpError(flow)]).half()
    with torch.autocast("cpu"):
        own = model[0](VIDEO.half())
        along_source = model[1](VIDEO.half(), SOURCE.half())
    assert [own.item(), along_source.item()] == pytest.approx([3 * LAI_ERROR, LAI_ERROR], rel=0.04)
    assert model[0].compute().dtype == torch.float32
    assert not model.state_dict()


def test_it_agrees_with_the_table_of_a_run():
    source = Frames(pan(0, frames=4))
    video = Frames(pan(2, frames=4))
    table = Evaluator(video, [DISFlow()], None, 0, flow_size=48, source=source).measure(video).summary
    assert WarpError(size=48)(VIDEO).item() == pytest.approx(table["e_warp"])
    assert WarpError()(VIDEO, SOURCE).item() == pytest.approx(table["e_warp_lai2018"])


def test_only_the_sources_flow_exposes_a_frozen_video():
    frozen = VIDEO[:1].expand_as(VIDEO)
    assert WarpError()(frozen) == 0
    assert WarpError()(frozen, SOURCE) > 2 * LAI_ERROR


def test_the_range_of_the_values_does_not_matter():
    expected = WarpError()(VIDEO)
    unit = (VIDEO + 1) / 2
    torch.testing.assert_close(WarpError(value_range=(0, 1))(unit), expected, rtol=1e-4, atol=0)
    torch.testing.assert_close(WarpError()((255 * unit).round().byte()), expected, rtol=1e-4, atol=0)
    for lowest in (0, -1e-4):
        unit[0, 0, 0, 0] = lowest
        with pytest.raises(ValueError, match="value_range"):
            WarpError()(unit)


def test_a_bright_video_is_refused_only_until_the_range_has_shown():
    bright = (VIDEO + 1) / 2
    metric = WarpError()
    metric.update(torch.zeros_like(VIDEO))
    with pytest.raises(ValueError, match="value_range"):
        metric.update(bright)
    assert metric.pairs.sum() == len(VIDEO) - 1
    metric.update(VIDEO)
    metric.reset()
    assert metric(bright) == WarpError(value_range=(-1, 1))(bright)
    with pytest.raises(ValueError, match=r"source.*value_range"):
        metric.update(VIDEO, bright)


def test_videos_are_measured_as_people_have_them():
    expected = WarpError()(VIDEO, SOURCE).item()
    unit = (VIDEO + 1) / 2
    overshooting = unit.clone()
    pixels = pan(0, frames=4)
    overshooting[0, 0, 0, 0] = 1.01
    for video in (overshooting, unit.permute(0, 2, 3, 1), unit.numpy(), pan(2, frames=4)[..., ::-1]):
        assert WarpError(value_range=(0, 1))(video, pixels).item() == pytest.approx(expected, rel=0.1)
    grey = VIDEO.mean(1, keepdim=True)
    assert WarpError()(grey) == WarpError()(grey[:, 0]) == WarpError()(grey.repeat(1, 3, 1, 1)) > 0


def test_a_batch_holds_separate_clips():
    metric = WarpError()
    metric.update(torch.stack([VIDEO, -SOURCE]), torch.stack([SOURCE, -SOURCE]))
    assert metric.compute().item() == pytest.approx((WarpError()(VIDEO, SOURCE) + WarpError()(-SOURCE, -SOURCE)) / 2)


@pytest.mark.parametrize("call", ["update", "forward"])
def test_chunks_continue_a_video_until_a_reset(call):
    metric = WarpError()
    for _ in range(2):
        metric.reset()
        for chunk in (slice(0, 1), slice(1, 3), slice(3, 4)):
            getattr(metric, call)(VIDEO[chunk], SOURCE[chunk], continues=True)
        assert metric.pairs.sum() == 3
        assert metric.compute().item() == pytest.approx(WarpError()(VIDEO, SOURCE).item())
    with pytest.raises(ValueError, match="continues=False"):
        metric.update(VIDEO, continues=True)


class Validated(pl.LightningModule):
    def __init__(self, flow):
        super().__init__()
        self.metric = WarpError(flow)

    def validation_step(self, video):
        self.metric.update(video)


@pytest.mark.parametrize("precision", ["32-true", "64-true", "bf16-true"])
def test_a_trainers_validation_measures_in_float32_and_leaves_raft_fit_for_training(precision):
    raft._blur_matrix.cache_clear()
    trainer = pl.Trainer(accelerator="cpu", precision=precision, logger=False, enable_progress_bar=False)
    with trainer.init_module():
        model = Validated("raft")
    trainer.validate(model, torch.utils.data.DataLoader([VIDEO], batch_size=None), verbose=False)
    assert model.metric.compute().item() == pytest.approx(3 * LAI_ERROR, rel=0.1)
    images = VIDEO.clone().requires_grad_()
    model.metric.flow.pair(images[:1], images[1:2])[0].sum().backward()
    assert images.grad.any()


def test_the_sum_keeps_growing_in_a_model_of_bfloat16():
    metric = torch.nn.ModuleList([WarpError("farneback")]).to(torch.bfloat16)[0]
    clip = VIDEO[:2, :, :16, :16]
    one = metric(clip)
    for _ in range(600):
        metric.update(clip)
    torch.testing.assert_close(metric.compute(), one, rtol=1e-4, atol=0)


def test_a_collection_keeps_metrics_apart_that_agree_on_the_first_video():
    metrics = MetricCollection({"whole": WarpError(), "small": WarpError(size=32), "same": WarpError(size=32)})
    for video in (VIDEO[..., :32, :32], VIDEO):
        metrics.update(video)
    values = metrics.compute()
    assert values["whole"] != values["small"] == values["same"]
    assert len(metrics.compute_groups) == 2


def test_under_nccl_the_states_are_gathered_on_the_gpu(monkeypatch):
    def gather(state, group=None):
        assert state.is_cuda, "NCCL has no tensors on the CPU"
        return [state, state]

    expected = WarpError()(VIDEO).item()
    monkeypatch.setattr(torch.distributed, "is_initialized", lambda: True)
    monkeypatch.setattr(torch.distributed, "get_backend", lambda group: "nccl")
    with pretended_gpu():
        metric = WarpError(dist_sync_fn=gather)
        metric.update(VIDEO.cuda())
        assert metric.compute().item() == pytest.approx(expected)
        assert metric.device.type == "cuda"


def test_it_plots_its_results():
    metric = WarpError()
    values = [metric(VIDEO), metric(SOURCE)]
    assert metric.plot()[1].get_ylabel() == "WarpError"
    assert list(metric.plot(values)[1].lines[0].get_ydata()) == pytest.approx(list(map(float, values)))


def test_e_warp_is_a_loss_as_the_manual_shows():
    video = VIDEO.clone().requires_grad_()
    flow, _ = DISFlow().pair(SOURCE[:-1], SOURCE[1:])
    mask = torch.ones_like(flow[:, :1])
    before = e_warp(video[:-1], video[1:], flow, mask).mean()
    before.backward()
    stepped = video - 0.005 * video.grad.sign()
    assert e_warp(stepped[:-1], stepped[1:], flow, mask).mean() < 0.8 * before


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
def test_processes_average_over_all_their_pairs(tmp_path, fork_server):
    torch.multiprocessing.start_processes(measure_in_a_process, (tmp_path / "store",), 2, start_method=fork_server)
    errors = [float((tmp_path / rank).read_bytes()) for rank in "01"]
    assert errors == pytest.approx([0.75 * 3 * LAI_ERROR] * 2, rel=0.04)


@pytest.mark.parametrize(
    ("videos", "message"),
    [
        ([VIDEO.transpose(0, 1)], r"pass video.transpose\(-4, -3\)"),
        ([VIDEO[0]], "one picture or a grey video; pass"),
        ([list(VIDEO)], "stack its frames"),
        ([VIDEO[:1]], "needs 2 frames.*continues=True"),
        ([VIDEO, SOURCE[:3]], "source must have the video's numbers"),
        ([255 * VIDEO], "video must lie in.*value_range"),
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
