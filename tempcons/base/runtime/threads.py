"""Process frames in several threads.

One frame is too little work for a library's own thread pool, which synchronises after every operation. So each thread
processes frames of its own.
"""

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor, wait
from functools import cache
from threading import Barrier

import cv2
import torch
from torch import Tensor

AT_ONCE = 4  # maximum number of concurrent frames; more would fill a small GPU


_pools: list[ThreadPoolExecutor] = []


def limit_threads(requested: int | None = None) -> None:
    """Set PyTorch's thread count to ``requested`` (None keeps the current one), capped at the available CPUs.

    PyTorch counts the host's cores, also in a container with a CPU quota. OpenCV reads the quota.
    """
    count = min(requested or torch.get_num_threads(), cv2.getNumberOfCPUs())
    if count != torch.get_num_threads():
        torch.set_num_threads(count)


limit_threads()  # for every command that computes; a run may request another number later


def in_threads[Item, Result](
    function: Callable[[Item], Result], items: Iterable[Item], device: torch.device | str = "cpu"
) -> Iterator[Result]:
    """Map ``function`` over the items in order, in workers that divide PyTorch's threads; few results are buffered.

    ``torch.no_grad`` and autocast are thread-local, so the function must set them itself. If ``device`` is not the
    CPU, the function runs in the calling thread.
    """
    threads = torch.get_num_threads()
    num_workers = min(AT_ONCE, threads)
    if num_workers == 1 or torch.device(device).type != "cpu":
        yield from map(function, items)
        return
    workers = _workers(num_workers, threads)
    pending = deque[Future[Result]]()
    try:
        for item in items:
            pending.append(workers.submit(function, item))
            if len(pending) > num_workers:
                yield pending.popleft().result()
        while pending:
            yield pending.popleft().result()
    finally:
        wait(pending)  # unlike with ``workers.map``, no call is still running when this has ended


def sum_in_threads(*terms: tuple[Callable[[Tensor], Tensor], Tensor]) -> Tensor:
    """Sum scalar losses f(x), given as pairs (f, x). On a CPU, each loss and its gradient is computed in a thread.

    In that case the gradient flows only to x, not to the weights that f uses.
    """
    if terms[0][1].device.type != "cpu" or not torch.is_grad_enabled():
        return torch.stack([loss(x) for loss, x in terms]).sum()
    precision = torch.get_autocast_dtype("cpu"), torch.is_autocast_enabled("cpu")

    def value_and_gradient(term: tuple[Callable[[Tensor], Tensor], Tensor]) -> tuple[Tensor, Tensor]:
        loss = term[0]
        x = term[1].detach().requires_grad_(True)
        with torch.autocast("cpu", *precision):
            value = loss(x)
        return value.detach(), torch.autograd.grad(value, x)[0]

    results = zip(terms, in_threads(value_and_gradient, terms), strict=True)
    return torch.stack([value + (gradient * (x - x.detach())).sum() for (_, x), (value, gradient) in results]).sum()


def stop_workers() -> None:
    """End the idle threads of :func:`in_threads`. Its next call starts new ones."""
    _workers.cache_clear()
    while _pools:
        _pools.pop().shutdown()


@cache
def _workers(count: int, threads: int) -> ThreadPoolExecutor:
    """Return ``count`` workers that divide ``threads`` PyTorch threads; cached, as each sets up its own kernels."""
    workers = ThreadPoolExecutor(count)
    barrier = Barrier(count)

    def initialise(_: int) -> None:
        torch.get_num_threads()  # else the first operation in this new thread sets the number again
        torch.set_num_threads(threads // count)
        barrier.wait()

    list(workers.map(initialise, range(count)))
    torch.set_num_threads(threads)  # new threads begin with the number that was set last
    _pools.append(workers)
    return workers
