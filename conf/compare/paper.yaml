# Also run the phases with recipe=paper, and add that result to the metrics.
defaults:
  - /recipe@_here_: paper
