"""Support at run time: threads, memory, progress."""
