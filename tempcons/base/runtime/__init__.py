"""Support for a running process: threads, memory, progress and output files."""
