"""One experiment from its settings to its report, and sweeps of many. Start at ``pipeline``."""
