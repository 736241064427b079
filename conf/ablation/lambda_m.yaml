# @package _global_
# L_M weighs 7.5 times as much as L_photo, as in the released code.
lambda_m: 75.0
