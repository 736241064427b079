# The domain of the edit's editor. The bundled styles select domain=out themselves. For a stack, or an edit of your own
# whose editor is out-of-domain, a run takes the values of out in place of these.
defaults: [in, _self_]
name: auto
