# Use the domain of the edit's editor. The bundled styles select domain=out themselves.
# If a stack or your own editor is out-of-domain, the run replaces these values with those of out.yaml.
defaults: [in, _self_]
name: auto
