"""Sweeps: ``python train.py -m lambda_r=50,100`` runs one, and ``tempcons sweep`` reads its results."""
