"""Networks that took no part in training judge whether edits, prompts and styles show."""
