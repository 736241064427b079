"""Frames on disk, stored as memory-mapped arrays or, if large, as lossless video; read as images in [-1, 1]."""

import gc
import hashlib
import math
import mmap
import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from itertools import islice
from pathlib import Path
from threading import Lock
from typing import TYPE_CHECKING, Any
from weakref import WeakSet

import av
import numpy as np
from numpy.typing import DTypeLike

from tempcons.base.cache import hash_file_once
from tempcons.errors import InputError

if TYPE_CHECKING:  # filters read and write frames without torch
    from torch import Tensor

PACKED = ".nut"  # suffix of packed frames, which are a lossless video
PACKED_ABOVE = 2e9  # total bytes above which frames are packed; decoding is slower than reading an array
PACKED_LONGER = 320  # number of frames above which they are packed, whatever their size
PACKED_SIZE_RATIO = 0.5  # packed size over raw size; an upper bound for most cameras
PACKED_RATE = 25  # arbitrary frame rate
Positions = Sequence[int] | np.ndarray


def to_images(frames: np.ndarray) -> Tensor:
    """Convert (B, H, W, 3) or (H, W, 3) uint8 RGB to (B, 3, H, W) float32 in [-1, 1]."""
    import torch

    batch = frames if frames.ndim == 4 else frames[None]
    planes = torch.from_numpy(np.ascontiguousarray(batch.transpose(0, 3, 1, 2)))
    return planes.float().div_(127.5).sub_(1)


def to_frames(images: Tensor) -> np.ndarray:
    """Convert (B, 3, H, W) images to (B, H, W, 3) uint8 RGB, clamping to [-1, 1] and rounding to nearest."""
    scaled = images.detach().clamp(-1, 1).add(1).mul(127.5).round_()
    return scaled.byte().permute(0, 2, 3, 1).cpu().contiguous().numpy()


class StreamedFrames:
    """(T, H, W, 3) uint8 frames that are decoded on demand. The most recent frame is cached.

    Sequential reads decode each frame once; other reads cost a seek. Several threads may read, and so may a forked
    process, which opens its own decoder.

    Args:
        shape: (T, H, W).
        decode: yields the decoded frames from a position on.
        convert: converts a decoded frame to pixels. It is not called for skipped frames.
        filename: the file from which :meth:`Frames.open` gives the same frames, if there is one.
        max_skip: the largest number of frames that are decoded instead of seeking.
    """

    dtype = np.dtype(np.uint8)
    ndim = 4

    def __init__(
        self,
        shape: Sequence[int],
        decode: Callable[[int], Iterator[Any]],
        convert: Callable[[Any], np.ndarray] = np.asarray,
        filename: Path | None = None,
        max_skip: int = 8,
    ) -> None:
        self.shape = (*shape, 3)
        self.decode = decode
        self.convert = convert
        self.filename = filename
        self.max_skip = max_skip
        self._cursor: tuple[int, np.ndarray, Iterator[Any]] | None = None  # position, its pixels, the decoder
        self._lock = Lock()
        _streams.add(self)

    def __len__(self) -> int:
        return self.shape[0]

    def with_new_decoder(self) -> StreamedFrames:
        """Return the same frames with an independent decoder."""
        return StreamedFrames(self.shape[:3], self.decode, self.convert, self.filename, self.max_skip)

    def __getitem__(self, positions: int | list[int]) -> np.ndarray:
        if isinstance(positions, int):
            return self._read(positions)
        frames = [self._read(position) for position in positions]
        return np.stack(frames) if frames else np.empty((0, *self.shape[1:]), np.uint8)

    def _read(self, position: int) -> np.ndarray:
        with self._lock:
            cursor = self._cursor
            self._cursor = None  # a decoder that raises can't be reused
            if cursor is not None and 0 <= position - cursor[0] <= self.max_skip:
                current, pixels, frames = cursor
            else:
                current = position - 1
                frames = self.decode(position)
            if current < position:
                pixels = self.convert(next(islice(frames, position - current - 1, None)))
            self._cursor = position, pixels, frames
            return pixels


_streams: WeakSet[StreamedFrames] = WeakSet()
_inherited_decoders: list[object] = []


def _abandon_decoders() -> None:
    """Keep a forked process, such as a data loader's worker, from using or closing its parent's decoders.

    A fork copies a decoder without its threads, so using or closing it would wait for them forever.
    """
    for stream in _streams:
        _inherited_decoders.append(stream._cursor)
        stream._cursor = None
        stream._lock = Lock()
    gc.freeze()  # else the collector would close decoders that the parent has dropped but not yet collected


if hasattr(os, "register_at_fork"):  # Windows doesn't fork
    os.register_at_fork(after_in_child=_abandon_decoders)


def unpack(path: Path) -> StreamedFrames:
    """Open a file written by :func:`pack`."""
    with av.open(str(path)) as container:
        shape = [int(side) for side in container.metadata["title"].split("x")]

    def decode(position: int) -> Iterator[av.VideoFrame]:
        with av.open(str(path)) as container:
            container.seek(position * av.time_base // PACKED_RATE)
            yield from (
                frame for frame in container.decode(video=0) if round((frame.time or 0) * PACKED_RATE) >= position
            )

    return StreamedFrames(shape, decode, lambda frame: frame.to_ndarray(format="rgb24"), path)


class Frames:
    """T uint8 RGB frames (T, H, W, 3), memory-mapped from a ``.npy`` file, decoded from a video, or in memory."""

    def __init__(self, array: np.ndarray | StreamedFrames, positions: Positions | None = None) -> None:
        if array.ndim != 4 or array.shape[-1] != 3 or array.dtype != np.uint8:
            raise ValueError(f"frames must be uint8 (T, H, W, 3), got {array.dtype} {array.shape}")
        self.array = array
        self.positions = np.arange(len(array)) if positions is None else np.asarray(positions, np.int64)

    @classmethod
    def open(cls, path: Path, positions: Positions | None = None) -> Frames:
        """Open frames written by :func:`write_frames`: memory-mapped, or decoded on demand if they are packed."""
        if (packed := path.with_suffix(PACKED)).exists():
            return cls(unpack(packed), positions)
        return cls(np.load(path, mmap_mode="r", allow_pickle=False), positions)

    def __reduce__(self) -> tuple:
        """Pickle file-backed frames as their path, and all others by value."""
        path = getattr(self.array, "filename", None)
        if path is None:
            return Frames, (self.array, self.positions)
        return Frames.open, (Path(path).with_suffix(".npy"), self.positions)

    def __len__(self) -> int:
        return len(self.positions)

    def select(self, positions: Positions) -> Frames:
        """Return a view of the frames at these positions, without copying them."""
        return Frames(self.array, self.positions[positions])

    @property
    def size(self) -> tuple[int, int]:
        """(H, W) in pixels."""
        return self.array.shape[1], self.array.shape[2]

    def take(self, index: int | slice | Sequence[int]) -> np.ndarray:
        """Return a copy of several frames (B, H, W, 3), or of one (H, W, 3).

        The mapped pages are released at once, so memory doesn't grow while a long clip is read.
        """
        frames = np.array(self.array[self.positions[index].tolist()])
        mapped = getattr(self.array, "_mmap", None)
        if mapped is not None and hasattr(mapped, "madvise"):  # Windows has none
            mapped.madvise(mmap.MADV_DONTNEED)
        return frames

    def stream(self) -> Iterator[np.ndarray]:
        """Yield copies of the frames (H, W, 3) in order, with a separate decoder that other readers can't disturb."""
        reader = (
            Frames(self.array.with_new_decoder(), self.positions) if isinstance(self.array, StreamedFrames) else self
        )
        return (reader.take(position) for position in range(len(self)))

    def images(self, index: int | slice | Sequence[int] | None = None) -> Tensor:
        """Return frames as (B, 3, H, W) float32 in [-1, 1]; all of them if ``index`` is None."""
        return to_images(self.take(slice(None) if index is None else index))

    @property
    def digest(self) -> str:
        """SHA-256 of the pixels and their shape."""
        digest = hashlib.sha256(repr((len(self), *self.array.shape[1:])).encode())
        for frame in self.stream():
            digest.update(frame.data)
        return digest.hexdigest()

    def cache_key(self) -> Any:
        """Return what identifies the pixels. For stored frames, hashing the file once is faster than decoding them."""
        path = getattr(self.array, "filename", None)
        return self.digest if path is None else [hash_file_once(path), self.array.shape, self.positions]


def write_frames(path: Path, shape: tuple[int, int, int], batches: Iterable[Tensor | np.ndarray]) -> None:
    """Write a ``.npy`` of (T, H, W) RGB frames batch by batch; memory doesn't grow with T.

    Args:
        path: the file to write, for :meth:`Frames.open`. Callers write into a folder that is renamed when complete.
        shape: (T, H, W).
        batches: (B, 3, H, W) images in [-1, 1] or (B, H, W, 3) uint8 frames.

    Raises:
        ValueError: the batches hold more or fewer than T frames, or frames of another size.
        InputError: the disk is full or can't be written to.
    """
    count = 0
    is_large = 3 * math.prod(shape) > PACKED_ABOVE or shape[0] > PACKED_LONGER
    try:
        with pack(path.with_suffix(PACKED), shape) if is_large else npy_writer(path, (*shape, 3), np.uint8) as write:
            for batch in batches:
                frames = batch if isinstance(batch, np.ndarray) else to_frames(batch)
                if frames.dtype != np.uint8 or frames.shape[1:] != (*shape[1:], 3):
                    raise ValueError(f"{path.name}: {shape[1:]} uint8 expected, got {frames.shape} {frames.dtype}")
                write(frames)
                count += len(frames)
    except (OSError, av.FFmpegError) as error:
        remedy = "free some space, or set output.cache to another disk"
        raise InputError("frames", f"can't write {path}: {error.strerror}", remedy) from error
    if count != shape[0]:
        raise ValueError(f"{path.name}: {shape[0]} frames expected, {count} given")


def store_frames(path: Path | None, shape: tuple[int, int, int], batches: Iterable[Tensor | np.ndarray]) -> Frames:
    """Write batches as :func:`write_frames` does and open them, or for None keep them in memory."""
    if path is None:
        return Frames(np.concatenate([part if isinstance(part, np.ndarray) else to_frames(part) for part in batches]))
    write_frames(path, shape, batches)
    return Frames.open(path)


@contextmanager
def npy_writer(path: Path, shape: tuple[int, ...], dtype: DTypeLike) -> Iterator[Callable[[np.ndarray], object]]:
    """Yield a function that appends rows to a new ``.npy`` file of this shape. A full disk raises OSError.

    Use this in place of NumPy's writers. On a full disk, a writable memory map kills the process with a bus error, and
    ``numpy.save`` doesn't say what went wrong.
    """
    with path.open("wb") as file:
        header = {"descr": np.dtype(dtype).str, "fortran_order": False, "shape": shape}
        np.lib.format.write_array_header_1_0(file, header)
        yield lambda rows: file.write(np.ascontiguousarray(rows, dtype).data)


@contextmanager
def pack(path: Path, shape: tuple[int, int, int]) -> Iterator[Callable[[np.ndarray], object]]:
    """Yield a function that appends (B, H, W, 3) uint8 frames to a new lossless video of shape (T, H, W)."""
    with av.open(str(path), "w", format="nut") as container:
        container.metadata["title"] = "x".join(map(str, shape))
        stream = container.add_stream("utvideo", rate=PACKED_RATE, options={"pred": "median"})
        context = stream.codec_context
        context.height, context.width = shape[1:]
        context.pix_fmt = "gbrp"
        context.thread_type = "AUTO"

        def write(frames: np.ndarray) -> None:
            for pixels in frames:
                frame = av.VideoFrame.from_ndarray(np.ascontiguousarray(pixels), format="rgb24")
                container.mux(stream.encode(frame.reformat(format="gbrp")))

        yield write
        container.mux(stream.encode())


def reduced_size(size: tuple[int, int], longest: int | None) -> tuple[int, int]:
    """Scale (H, W) down so that the longer side is at most ``longest``; None keeps the size."""
    if longest is None or max(size) <= longest:
        return size
    height, width = (max(1, round(side * longest / max(size))) for side in size)
    return height, width


def evenly_spaced(count: int, wanted: int) -> list[int]:
    """Return ``wanted`` evenly spaced positions in a clip of ``count`` frames, or all if it has fewer."""
    return np.unique(np.linspace(0, count - 1, wanted).round().astype(int)).tolist()


def centred_range(middle: int, count: int, wanted: int) -> range:
    """Return ``wanted`` consecutive positions around ``middle`` in a clip of ``count`` frames, or all if fewer."""
    first = max(0, min(middle - wanted // 2, count - wanted))
    return range(first, min(first + wanted, count))
