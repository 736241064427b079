"""Effects that need no generator: their table, their colours, and the retouches that an edit asks for."""
