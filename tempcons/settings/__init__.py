"""Reading settings: the command line, files of settings, texts of edits, and the names of earlier releases."""
