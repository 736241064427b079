# The published small RAFT (Teed and Deng 2020, BSD-3-Clause) for the losses. A first run downloads it from torchvision.
_target_: tempcons.networks.weights.flow.pretrained_raft
weights: raft-small  # or the path of a checkpoint, from torchvision or from RAFT's authors
updates: null  # the family's, if its flow is a published RAFT too; otherwise 12, as RAFT was trained
