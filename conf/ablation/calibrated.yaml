# @package _global_
# recipe=paper without a change. The other ablations are compared with this one.
{}
