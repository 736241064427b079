"""Inversion: finds the latent codes of a clip's face crops, and fits the generator to them (paper, Section 3.1)."""
