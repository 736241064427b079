"""What a run measures besides E_warp: identity, kept motion, drift, and the delivered video."""
