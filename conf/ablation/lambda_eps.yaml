# @package _global_
# L_eps weighs 10 times as much as L_photo, as in the paper.
lambda_eps: 100.0
