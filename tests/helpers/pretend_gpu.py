"""A GPU that isn't there: tensors know whether they are on it, and mixing devices fails as it does with CUDA.

Everything is computed on the CPU. Where a tensor is, its storage knows, which views share.
"""

import os
from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
import pytorch_lightning as pl
import torch
from pytorch_lightning.accelerators import CPUAccelerator
from pytorch_lightning.strategies import SingleDeviceStrategy
from torch import Tensor
from torch.overrides import TorchFunctionMode
from torch.utils._python_dispatch import TorchDispatchMode

CPU = torch.device("cpu")
GPU = torch.device("cuda", 0)
IS_REAL = os.environ.get("TEMPCONS_TEST_GPU") == "1"  # as ``make test-gpu`` sets it
REAL_DEVICE, REAL_TO = torch._C.TensorBase.device, torch._C.TensorBase.to
# Operations that CUDA allows on tensors of both devices; the result is where the first one is.
MIXED = (
    "aten::copy_",
    "aten::_to_copy",
    "aten::index",
    "aten::_index_put",
    "aten::set_",
    "aten::_foreach_copy_",
)


def is_real(value: Any) -> bool:
    """Whether it is a tensor with numbers."""
    return isinstance(value, Tensor) and REAL_DEVICE.__get__(value).type == "cpu"


def real_tensors(values: Iterable[Any]) -> list[Tensor]:
    """Return the tensors with numbers among an operation's values, which may be lists of them."""
    nested = (value if isinstance(value, list | tuple) else (value,) for value in values)
    return [value for part in nested for value in part if is_real(value)]


def address(tensor: Tensor) -> int:
    return tensor.untyped_storage().data_ptr()


def on_gpu(tensor: Tensor) -> bool:
    return getattr(tensor.untyped_storage(), "on_gpu", False)


def mark(tensor: Any, gpu: bool) -> Any:
    """Say where a tensor is."""
    if is_real(tensor):
        tensor.untyped_storage().on_gpu = gpu
    return tensor


def device_of(tensor: Tensor) -> torch.device:
    return (GPU if on_gpu(tensor) else CPU) if is_real(tensor) else REAL_DEVICE.__get__(tensor)


def to(tensor: Tensor, *args: Any, **options: Any) -> Tensor:
    """``Tensor.to``."""
    device = options.pop("device", None)
    dtype = options.pop("dtype", None)
    for value in (*args, options.pop("other", None)):
        if isinstance(value, Tensor):
            device = device_of(value)
            dtype = value.dtype
        elif isinstance(value, torch.dtype):
            dtype = value
        elif isinstance(value, str | int | torch.device):
            device = device if isinstance(value, bool) else torch.device(value)
    before = device_of(tensor)
    after = before if device is None else torch.device(device)
    if "meta" in (before.type, after.type):
        return REAL_TO(tensor, after.type if after.type == "meta" else "cpu")
    moved = before.type != after.type
    options = {k: v for k, v in options.items() if k == "memory_format" and v is not None}
    result = REAL_TO(tensor, dtype or tensor.dtype, copy=moved, **options)
    return mark(result, after.type == "cuda") if address(result) != address(tensor) else result


class Operations(TorchDispatchMode):
    """Refuses tensors of both devices, and says where results are."""

    @classmethod
    def _should_skip_dynamo(cls) -> bool:
        return False  # nothing is compiled here, and PyTorch's wrapper would slow down each operation

    def __torch_dispatch__(self, func: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        kwargs = kwargs or {}
        given = real_tensors((*args, *kwargs.values()))
        if not any(places := [on_gpu(t) for t in given]):  # results are on the CPU unless they are marked
            return func(*args, **kwargs)
        name = func._schema.name
        is_mixed = name.startswith(MIXED)
        # A single number may be on the CPU, not the other way round.
        if not is_mixed and any(not gpu and t.dim() and t.numel() for t, gpu in zip(given, places, strict=True)):
            shapes = [(tuple(t.shape), device_of(t).type) for t in given]
            raise RuntimeError(f"Expected all tensors to be on the same device: {name} {shapes}")
        result = func(*args, **kwargs)
        known = {address(t) for t in given}
        for made in real_tensors(result if isinstance(result, tuple) else [result]):
            if address(made) not in known:
                mark(made, places[0] or not is_mixed)
        return result


class Calls(TorchFunctionMode):
    """What names a device, or copies memory without an operation."""

    def __torch_function__(self, func: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        kwargs = dict(kwargs or {})
        if func in (Tensor.to, Tensor.cuda, Tensor.cpu):
            return to(*args, **kwargs) if func is Tensor.to else to(args[0], GPU if func is Tensor.cuda else CPU)
        if func is Tensor.pin_memory:
            return args[0]
        if func in (Tensor.numpy, Tensor.__array__) and on_gpu(args[0]):
            raise TypeError("can't convert cuda:0 device type tensor to numpy")
        if func is Tensor.__deepcopy__ or (func is Tensor.new_tensor and "device" not in kwargs):
            return mark(func(*args, **kwargs), on_gpu(args[0]))
        device = kwargs.get("device")
        if device is None or torch.device(device).type == "meta":
            return func(*args, **kwargs)
        gpu = torch.device(device).type == "cuda"
        if gpu and kwargs.get("generator") is not None and kwargs["generator"].device.type != "cuda":
            raise RuntimeError("Expected a 'cuda' device type for generator but found 'cpu'")
        result = func(*args, **kwargs | {"device": CPU})
        shared = [a for a in args if is_real(a) and is_real(result) and address(a) == address(result)]
        return mark(result.clone() if shared and on_gpu(shared[0]) != gpu else result, gpu)


class Random(torch.Generator):
    """A random generator that says that it is on the device that was asked for."""

    def __new__(cls, device: Any = "cpu") -> Random:
        return super().__new__(cls)

    def __init__(self, device: Any = "cpu") -> None:
        self.asked = torch.device(device)

    device = property(lambda self: self.asked)


def a_gpu() -> AbstractContextManager[None]:
    """The device of tests that are marked ``gpu``: the simulated one, or for ``make test-gpu`` the machine's own."""
    return nullcontext() if IS_REAL else pretended_gpu()


@contextmanager
def pretended_gpu() -> Iterator[None]:
    """PyTorch and Lightning find a GPU."""
    trainer = pl.Trainer.__init__
    accelerator = type("Pretended", (CPUAccelerator,), {"setup_device": lambda self, device: None})

    def on_one_gpu(self: pl.Trainer, **options: Any) -> None:
        strategy = SingleDeviceStrategy(device=GPU, accelerator=accelerator())
        trainer(self, **{**options, "accelerator": "auto", "devices": 1, "strategy": strategy})

    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("CUDA_VISIBLE_DEVICES", "0")
        patch.setattr(Tensor, "device", property(device_of), raising=False)
        patch.setattr(Tensor, "is_cuda", property(lambda tensor: device_of(tensor).type == "cuda"))
        patch.setattr(Tensor, "is_cpu", property(lambda tensor: device_of(tensor).type == "cpu"))
        patch.setattr(torch, "Generator", Random)
        found = {
            "is_available": True,
            "device_count": 1,
            "current_device": 0,
            "synchronize": None,
            "empty_cache": None,
            "get_rng_state": None,
            "set_rng_state": None,
            "get_rng_state_all": [],  # it would count the machine's real cards
        }
        found |= {"_lazy_init": None, "is_current_stream_capturing": False, "is_bf16_supported": True}
        card = SimpleNamespace(total_memory=24 << 30, major=8, minor=6, name="pretended")
        for name, value in (found | {"get_device_properties": card}).items():
            patch.setattr(torch.cuda, name, lambda *_, value=value, **__: value)
        for check in ("_accelerator_graph_capture_health_check", "_cuda_graph_capture_health_check"):
            patch.setattr(torch.optim.Optimizer, check, lambda self: None, raising=False)
        patch.setattr(pl.Trainer, "__init__", on_one_gpu)
        with Operations(), Calls():
            yield
