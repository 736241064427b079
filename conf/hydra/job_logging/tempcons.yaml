# The terminal gets one line for each stage, and train.log gets everything. hydra/job_logging=default prints everything.
defaults: [default]
handlers:
  console:
    class: tempcons.base.runtime.stage_log.TerminalHandler
    formatter: null
