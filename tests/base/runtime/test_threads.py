import time
from threading import get_ident

import cv2
import pytest
import torch

from tempcons.base.runtime.streams import opencv_in_one_thread, prefetch
from tempcons.base.runtime.threads import AT_ONCE, in_threads, limit_threads, sum_in_threads


@pytest.fixture(params=[1, 2], autouse=True)
def threads(request):
    before = torch.get_num_threads()
    torch.set_num_threads(request.param)
    yield request.param
    torch.set_num_threads(before)


def test_results_come_in_order_and_few_items_are_read_ahead(threads):
    items = iter(range(20))
    results = in_threads(lambda number: time.sleep(0.01 * (number % 2 == 0)) or number**2, items)
    assert [next(results) for _ in range(3)] == [0, 1, 4]
    assert len(list(items)) >= 20 - 3 - AT_ONCE
    assert torch.get_num_threads() == threads


def test_threads_are_shared_among_the_items_and_an_error_reaches_the_caller(threads):
    assert set(in_threads(lambda _: torch.get_num_threads(), range(6))) == {1}
    assert list(prefetch(torch.get_num_threads() for _ in range(2))) == [threads] * 2
    assert set(in_threads(lambda _: get_ident(), range(6), "cuda")) == {get_ident()}
    with pytest.raises(ZeroDivisionError):
        list(in_threads(lambda number: 1 / number, [2, 1, 0, 3]))


def test_a_sum_in_threads_has_the_value_and_the_gradient_of_the_plain_one():
    x = torch.randn(5, requires_grad=True)
    found = 3 * sum_in_threads((lambda a: a.sin().sum(), x[:3]), (lambda b: b.square().mean(), 2 * x[2:]))
    plain = 3 * (x[:3].sin().sum() + (2 * x[2:]).square().mean())
    torch.testing.assert_close(found, plain)
    torch.testing.assert_close(torch.autograd.grad(found, x), torch.autograd.grad(plain, x))


def test_the_terms_of_a_sum_keep_the_callers_precision():
    seen = []

    def loss(x):
        seen.append((x @ x).dtype)
        return x.sum()

    with torch.autocast("cpu", torch.bfloat16):
        sum_in_threads((loss, torch.eye(2)), (loss, torch.eye(2)))
    sum_in_threads((loss, torch.eye(2)))
    assert seen == [torch.bfloat16, torch.bfloat16, torch.float32]


def test_opencv_gets_its_threads_back_when_the_last_context_ends():
    before = cv2.getNumThreads()
    first = opencv_in_one_thread()
    second = opencv_in_one_thread()
    first.__enter__()
    with second:
        first.__exit__(None, None, None)
        assert cv2.getNumThreads() == 1
    assert cv2.getNumThreads() == before


@pytest.mark.parametrize(("default", "requested", "expected"), [(64, None, 4), (1, None, 1), (64, 2, 2), (1, 16, 4)])
def test_pytorch_gets_no_more_threads_than_the_quota(monkeypatch, default, requested, expected):
    counts = [default]
    monkeypatch.setattr("cv2.getNumberOfCPUs", lambda: 4)
    monkeypatch.setattr("torch.get_num_threads", lambda: counts[-1])
    monkeypatch.setattr("torch.set_num_threads", counts.append)
    limit_threads(requested)
    assert counts[-1] == expected
