"""Setup for all tests: offline W&B and a fixed random seed."""

import os

os.environ |= {"WANDB_MODE": "offline", "WANDB_ERROR_REPORTING": "false", "WANDB_SILENT": "true"}

import pytest
import torch


@pytest.fixture(autouse=True)
def fixed_seed() -> None:
    """Seed torch, so that a test doesn't depend on those that ran before it."""
    torch.manual_seed(0)
