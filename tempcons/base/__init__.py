"""What all other folders build on: settings, the cache, threads and progress, frames on disk, flow and warps."""
