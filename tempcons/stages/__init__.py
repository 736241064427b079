"""The stages that :func:`tempcons.pipeline.run` lists: set up a job, edit each person, deliver the video, evaluate."""
