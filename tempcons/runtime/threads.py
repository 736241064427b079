"""Work on frames in several threads.

A frame is too little for a library's own threads, which wait for each other after every operation. So each thread
takes whole frames.
"""

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor, wait
from functools import cache
from threading import Barrier
from typing import TypeVar

import torch
from torch import Tensor

from tempcons.runtime.cpu_quota import available_cpus

AT_ONCE = 4  # frames at most; more would fill a small GPU

Item = TypeVar("Item")
Result = TypeVar("Result")


def limit_threads(requested: int | None = None) -> None:
    """Give PyTorch the ``requested`` number of threads, or those it has, but no more than there are CPUs to use.

    PyTorch counts the host's cores, also in a container with a CPU quota. OpenCV reads the quota itself.
    """
    count = min(requested or torch.get_num_threads(), available_cpus())
    if count != torch.get_num_threads():
        torch.set_num_threads(count)


limit_threads()  # for every command that computes; a run may request another number later


def read_ahead(items: Iterable[Item]) -> Iterator[Item]:
    """The same items, none of them None; each is made in another thread while the one before it is used."""
    source = iter(items)
    with ThreadPoolExecutor(1, initializer=_use_threads, initargs=(torch.get_num_threads(),)) as other:
        coming = other.submit(next, source, None)
        while (item := coming.result()) is not None:
            coming = other.submit(next, source, None)
            yield item


def in_threads(
    function: Callable[[Item], Result], items: Iterable[Item], device: torch.device | str = "cpu"
) -> Iterator[Result]:
    """``map``, for several items at once, among which PyTorch's threads are shared; few results are held.

    ``torch.no_grad`` and autocast don't reach other threads: the function needs its own. One that computes on
    another ``device`` than the CPU stays in the calling thread.
    """
    threads, coming = torch.get_num_threads(), deque[Future[Result]]()
    at_once = min(AT_ONCE, threads)
    if at_once == 1 or torch.device(device).type != "cpu":
        yield from map(function, items)
        return
    try:
        for item in items:
            coming.append(_workers(at_once, threads).submit(function, item))
            if len(coming) > at_once:
                yield coming.popleft().result()
        while coming:
            yield coming.popleft().result()
    finally:
        wait(coming)


def sum_in_threads(*terms: tuple[Callable[[Tensor], Tensor], Tensor]) -> Tensor:
    """The sum of scalar losses f(x), given as (f, x); on a CPU each is computed, with its gradient, in a thread.

    There the gradient reaches x alone, and none of the weights that f uses.
    """
    if terms[0][1].device.type != "cpu" or not torch.is_grad_enabled():
        return torch.stack([loss(x) for loss, x in terms]).sum()
    precision = torch.get_autocast_dtype("cpu"), torch.is_autocast_enabled("cpu")

    def linearised(term: tuple[Callable[[Tensor], Tensor], Tensor]) -> tuple[Tensor, Tensor]:
        loss, x = term[0], term[1].detach().requires_grad_(True)
        with torch.autocast("cpu", *precision):
            value = loss(x)
        return value.detach(), torch.autograd.grad(value, x)[0]

    found = zip(terms, in_threads(linearised, terms), strict=True)
    return torch.stack([value + (slope * (x - x.detach())).sum() for (_, x), (value, slope) in found]).sum()


@cache
def _workers(count: int, threads: int) -> ThreadPoolExecutor:
    """Threads that share so many of PyTorch's. They are kept, as each prepares convolutions for itself."""
    workers, together = ThreadPoolExecutor(count), Barrier(count)

    def begin(_: int) -> None:
        _use_threads(threads // count)
        together.wait()

    list(workers.map(begin, range(count)))
    torch.set_num_threads(threads)  # new threads begin with the number that was set last
    return workers


def _use_threads(count: int) -> None:
    """In a new thread, PyTorch's operations take so many."""
    torch.get_num_threads()  # else the first operation sets the number again
    torch.set_num_threads(count)
