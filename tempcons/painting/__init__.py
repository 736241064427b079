"""Paint one frame: from pictures that somebody has painted on to a filter, with unrestricted networks alone."""
