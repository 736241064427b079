# @package _global_
# L_r weighs 200 times as much as L_photo, as in the paper.
lambda_r: 2000.0
