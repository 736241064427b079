# Use the domain of the edit's editor. The bundled styles select domain=out themselves.
# If a stack or your own editor is out-of-domain, the run takes out.yaml instead. Values that you set still win.
defaults: [in, _self_]
name: auto
