"""Run-time support: threads, memory and progress."""
