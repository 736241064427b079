"""Read pickled weights without executing their code.

NVIDIA's snapshots and PTI's generators are pickled modules that refer to classes of the authors' code, so
``torch.load(weights_only=True)`` refuses them. :class:`WeightsUnpickler` replaces those classes with placeholders.
PyTorch also refuses its own format from before 1.6, in which LPIPS's weights and many others are published.
"""

import io
import pickle
import pickletools
import zipfile
from collections import Counter, OrderedDict
from pathlib import Path
from types import SimpleNamespace
from typing import IO, Any

import numpy as np
import torch
from torch import Tensor

from tempcons.errors import WeightsError

# Magic bytes of torch.save: a zip archive, or before PyTorch 1.6 a pickled number.
ZIP, OLD_FORMAT = b"PK", b"\x80\x02\x8a\x0a\x6c\xfc\x9c\x46\xf9\x20\x6a\xa8\x50\x19"
# More pickle opcodes than any weights file needs.
MAX_OPCODES = 1 << 18
RESAVE_HINT = "save only the tensors, with torch.save(network.state_dict(), PATH), or as .safetensors, .npy or .npz"
CHECKPOINT_SUFFIXES = (".pt", ".pth", ".ckpt", ".safetensors")
# The files of the models.zip of RAFT's authors that are published as our two networks.
RAFT_FILES = {"raft-things.pth": "RAFT-large", "raft-small.pth": "RAFT-small"}


class Placeholder:
    """Replaces an object whose class is never imported; it records the class name, arguments and state."""

    name: str
    state: Any = None

    def __init__(self, *args: Any) -> None:
        self.args = args

    def __setstate__(self, state: Any) -> None:
        self.state = state


ALLOWED: dict[str, Any] = {
    "collections.Counter": Counter,
    "collections.OrderedDict": OrderedDict,
    "builtins.set": set,
    "__builtin__.set": set,
    "dnnlib.EasyDict": dict,
    "dnnlib.util.EasyDict": dict,
    "_codecs.encode": lambda text, _: text.encode("latin1"),
    # A storage inside a plain pickle is itself a file written by torch.save.
    "torch.storage._load_from_bytes": lambda data: _read_saved(io.BytesIO(data)),
    "torch._utils._rebuild_tensor_v2": torch._utils._rebuild_tensor_v2,
    "torch._utils._rebuild_parameter": lambda data, *_: data,
}
PLACEHOLDERS = {
    "argparse.Namespace",
    "numpy.dtype",
    "numpy.ndarray",
    *(f"numpy.{core}.multiarray.{name}" for core in ("core", "_core") for name in ("scalar", "_reconstruct")),
    "pathlib.PosixPath",
    "pathlib.WindowsPath",
    "torch.Size",
    "torch.device",
    *(f"torch.{kind}" for kind in ("bfloat16", "float16", "float32", "float64")),
    "torch_utils.persistence._reconstruct_persistent_obj",
}


class WeightsUnpickler(pickle.Unpickler):
    """An unpickler that allows only the globals that weights need, and rejects any other before it is called."""

    def __init__(self, file: IO[bytes], **options: Any) -> None:
        super().__init__(file, **options)
        self.file = file

    def load(self) -> Any:
        """Scan the opcodes before loading, because Python allocates memory up to the highest memo index."""
        start = self.file.tell()
        for count, (operation, argument, _) in enumerate(pickletools.genops(self.file)):
            memo_index: Any = argument if operation.name in ("PUT", "LONG_BINPUT") else 0
            if count > MAX_OPCODES or memo_index > MAX_OPCODES:
                raise WeightsError("weights", "a pickle that is too large for a file of weights", RESAVE_HINT)
        self.file.seek(start)
        return super().load()

    def find_class(self, module: str, name: str) -> Any:
        qualified_name = f"{module}.{name}"
        if qualified_name in PLACEHOLDERS:
            return type("Placeholder", (Placeholder,), {"name": qualified_name})
        if qualified_name not in ALLOWED:
            remedy = f"nothing in it was run; {RESAVE_HINT}"
            raise WeightsError("weights", f"the file names {qualified_name}, which weights don't need", remedy)
        allowed = ALLOWED[qualified_name]
        # A pickle can set attributes of functions, but not of their bound call.
        return allowed if isinstance(allowed, type) else allowed.__call__


# The ``pickle_module`` argument of torch.load.
PICKLE_MODULE = SimpleNamespace(
    __name__=__name__,
    Unpickler=WeightsUnpickler,
    load=lambda file, **options: WeightsUnpickler(file, **options).load(),
)


def read_pickle(path: Path) -> Any:
    """Read a .pt, .pth, .ckpt or .pkl file as plain values, tensors on the CPU, and placeholders.

    Raises:
        WeightsError: the file refers to a global that weights don't need.
        Exception: a damaged file can raise nearly any type.
    """
    with path.open("rb") as file:
        start = file.read(len(OLD_FORMAT))
        file.seek(0)
        if start.startswith(ZIP):
            _check_archive(path)
        elif start != OLD_FORMAT:
            return WeightsUnpickler(file).load()
        return _read_saved(file)


def _read_saved(file: IO[bytes]) -> Any:
    """Read what torch.save wrote, with our unpickler."""
    return torch.load(file, map_location="cpu", weights_only=False, pickle_module=PICKLE_MODULE)


def _check_archive(path: Path) -> None:
    """Raise WeightsError unless torch.save wrote a zip archive, which unpacks to no more than its size."""
    with zipfile.ZipFile(path) as archive:
        names = {name.partition("/")[2] for name in archive.namelist()}
        checkpoints = [name for name in archive.namelist() if name.endswith(CHECKPOINT_SUFFIXES)]
        unpacked_size = sum(member.file_size for member in archive.infolist())
    if checkpoints and "data.pkl" not in names:
        known = [f"{name} for {kind}" for file, kind in RAFT_FILES.items() for name in checkpoints if file in name]
        choice = ", or ".join(known) or f"one of its files, such as {checkpoints[0]}"
        raise WeightsError("weights", "a zip archive of checkpoints", f"unpack it, and give {choice}")
    if "data.pkl" not in names or "constants.pkl" in names or unpacked_size > path.stat().st_size:
        raise WeightsError("weights", "an archive that torch.save did not write", RESAVE_HINT)


def as_tensor(value: Any) -> Tensor:
    """Convert a tensor or a pickled NumPy array to a tensor.

    Raises:
        WeightsError: the value is neither, or the tensor is larger than its storage and could exhaust memory.
    """
    if isinstance(value, Placeholder) and value.name.endswith("_reconstruct"):
        _, shape, dtype, column_major, data = value.state
        values = np.frombuffer(data, np.dtype(dtype.args[0]).newbyteorder(dtype.state[1]))
        array = values.reshape(shape, order="F" if column_major else "C")
        return torch.from_numpy(array.astype(array.dtype.newbyteorder("=")))
    if not isinstance(value, Tensor):
        raise WeightsError("weights", f"a {type(value).__name__} where a tensor was expected")
    if value.numel() * value.element_size() > value.untyped_storage().nbytes():
        raise WeightsError("weights", f"a tensor of {tuple(value.shape)} with fewer numbers than that")
    return value.detach()
