"""Settings of pivotal tuning and joint codes for a tiny generator."""

from tempcons.editing.inversion.settings import JointConfig, PivotalConfig

PIVOTAL = PivotalConfig(
    steps=256,  # 40 for five frames
    batch=2,
    lr=2e-3,
    lambda_l2=10.0,
    lambda_lpips=0.1,
    lambda_r=0.1,
)

JOINT = JointConfig(
    steps=40,
    components=3,
    moving_rows=4,
    lr=0.1,
    motion_lr=0.05,
    lambda_typical=0.0,
)
