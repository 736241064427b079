"""The stages that ``pipeline`` calls: set up a job, edit each person, deliver the video, and evaluate it."""
