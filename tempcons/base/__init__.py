"""What all other folders build on: settings, the cache, threads and progress, frames on disk, flow and warps.

It imports only ``errors``. Within it, ``cache`` may import ``settings``, and both may import ``runtime``.
"""
