"""Tune how glibc's allocator handles freed memory. On other systems these functions do nothing."""

import ctypes
import sys


def keep_freed_memory() -> None:
    """Keep large freed blocks for reuse, instead of returning them to the system after each network layer.

    Feature maps are tens of MB; mapping and clearing their pages again costs up to a third of a step on a CPU.
    """
    if sys.platform.startswith("linux"):
        libc, m_trim_threshold, m_mmap_threshold, m_arena_max = ctypes.CDLL(None), -1, -3, -8
        if not libc.mallopt(m_mmap_threshold, 1 << 30):  # refused by glibc before 2.35, which takes 32 MB at most
            libc.mallopt(m_mmap_threshold, 32 << 20)
        libc.mallopt(m_trim_threshold, 1 << 30)
        libc.mallopt(m_arena_max, 1)  # one arena for all threads; per-thread arenas would return large blocks


def release_freed_memory() -> None:
    """Return the kept blocks to the system. A stage leaves a gigabyte of them, too fragmented for the next one."""
    if sys.platform.startswith("linux"):
        ctypes.CDLL(None).malloc_trim(0)
