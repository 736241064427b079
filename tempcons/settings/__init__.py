"""Reading settings: the command line, YAML files, text prompts, and the names of earlier releases."""
