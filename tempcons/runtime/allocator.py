"""What glibc does with memory that a step has freed. Other systems need no help."""

import ctypes
import sys


def keep_freed_memory() -> None:
    """Reuse big blocks instead of giving them back to the system after each layer.

    Feature maps are tens of MB; mapping and clearing their pages again costs up to a third of a step on a CPU.
    """
    if sys.platform.startswith("linux"):
        libc, m_trim_threshold, m_mmap_threshold, m_arena_max = ctypes.CDLL(None), -1, -3, -8
        if not libc.mallopt(m_mmap_threshold, 1 << 30):  # refused by glibc before 2.35, which takes 32 MB at most
            libc.mallopt(m_mmap_threshold, 32 << 20)
        libc.mallopt(m_trim_threshold, 1 << 30)
        libc.mallopt(m_arena_max, 1)  # one heap for all threads; their own would give big blocks back


def release_freed_memory() -> None:
    """Give back what has been kept: after a step that is a gigabyte, in pieces that the next one can't use."""
    if sys.platform.startswith("linux"):
        ctypes.CDLL(None).malloc_trim(0)
