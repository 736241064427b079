"""What ``recipe=tempcons`` adds to the paper, in the order in which a run uses it.

1. ``start``: where the phases start, and what they stay close to. It takes the calm codes from ``solved_residuals``.
   Where those don't apply, it solves a ``target``, by default as a ``registered_mean`` along ``frame_links``.
2. ``motion_mapper`` and ``frame_mapper`` replace the paper's MLP, and ``step_size`` bounds them.
3. ``patches``: a training step renders only a part of each frame.
4. ``sharpness_guard``: undoes a part of a phase that has blurred the frames.
5. ``motion``: the motion step, which warps the frames by their ``excess_flow``.
"""
