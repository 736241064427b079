"""Turn painted frames into a filter, using only networks that allow commercial use."""
