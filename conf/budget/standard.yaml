# The same as quick on a short clip. A longer clip gets more steps.
defaults: [quick, _self_]
name: standard
growth: 0.4
