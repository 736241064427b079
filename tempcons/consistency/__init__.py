"""The paper's method: two phases that remove the flicker from the video that a generator renders from latent codes.

The paper is in five files. Read them in this order:

1. ``pairs``: ``AnchorPairDataModule`` samples an anchor and one other frame (Section 3.2).
2. ``flow_masks``: ``FlowMaskCallback`` computes their optical flow and masks (Section 3.2).
3. ``losses``: the equations.
4. ``latent_phase``: ``LatentMLPPhase`` refines the codes (Section 3.3).
5. ``generator_phase``: ``GeneratorTunePhase`` tunes the generator (Section 3.3).

``driver`` then runs both phases on an ``edited_video``, with the ``settings`` of a recipe. ``phase`` has what the two
modules share, and ``training`` gives each to a Trainer. ``plan`` decides what they train with, and ``outcome`` measures
what they have made.

The folders hold the rest:

- ``additions``: what ``recipe=tempcons`` adds to the paper. Its two losses are in ``added_losses``.
- ``metrics``: E_warp (Eq. 9), and the measures that are reported with it.
- ``monitoring``: validation and training curves.
- ``setup``: builds the method from settings, for any generator.
- ``solver``: removes flicker without a generator. It can solve a target, and also serves ``tempcons steady``.

This folder knows nothing of faces, video files, editing or a run.
"""
