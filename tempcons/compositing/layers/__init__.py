"""The kinds of layers on the face mesh. Each fits itself to a head, renders, and stores itself."""
