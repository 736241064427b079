# Also run the phases with recipe=tempcons, and add that result to the metrics.
defaults:
  - /recipe@_here_: tempcons
