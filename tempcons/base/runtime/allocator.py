"""Tune how glibc's allocator handles freed memory. On other systems these functions do nothing."""

import ctypes
import sys
from threading import Event

M_TRIM_THRESHOLD, M_MMAP_THRESHOLD, M_ARENA_MAX = -1, -3, -8
USUAL_THRESHOLD = 32 << 20  # bytes; glibc raises its threshold up to this in a program that frees large blocks
KEEPING = Event()  # set while freed memory is kept, which glibc can't be asked


def keep_freed_memory() -> None:
    """Keep large freed blocks for reuse, instead of returning them to the system after each network layer.

    Feature maps are tens of MB; mapping and clearing their pages again costs up to a third of a step on a CPU.
    """
    KEEPING.set()
    if sys.platform.startswith("linux"):
        libc = ctypes.CDLL(None)
        if not libc.mallopt(M_MMAP_THRESHOLD, 1 << 30):  # refused by glibc before 2.35
            libc.mallopt(M_MMAP_THRESHOLD, USUAL_THRESHOLD)
        libc.mallopt(M_TRIM_THRESHOLD, 1 << 30)
        libc.mallopt(M_ARENA_MAX, 1)  # one arena for all threads; per-thread arenas would return large blocks


def stop_keeping_freed_memory() -> None:
    """Return large freed blocks to the system again. glibc has no way to lift the limit on arenas."""
    KEEPING.clear()
    if sys.platform.startswith("linux"):
        ctypes.CDLL(None).mallopt(M_MMAP_THRESHOLD, USUAL_THRESHOLD)
        ctypes.CDLL(None).mallopt(M_TRIM_THRESHOLD, 2 * USUAL_THRESHOLD)
    release_freed_memory()


def release_freed_memory() -> None:
    """Return the kept blocks to the system. A stage leaves a gigabyte of them, too fragmented for the next one."""
    if sys.platform.startswith("linux"):
        ctypes.CDLL(None).malloc_trim(0)
