"""A loss with a bug that only the second of two devices meets. The first then loses its connection."""

import torch

from tempcons.consistency.added_losses import AddedLoss


class FaultyLoss(AddedLoss):
    def forward(self, pair, flow, batch):
        if torch.distributed.get_rank() == 1:
            raise ZeroDivisionError("only on the second device")
        return pair.images.mean()
