# Also run the phases with recipe=released_code, and add that result to the metrics.
defaults:
  - /recipe@_here_: released_code
