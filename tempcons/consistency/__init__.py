"""The paper's method: two phases that remove the flicker from the video that a generator renders from latent codes.

Read it in this order:

1. ``edited_video``: what the phases take and return.
2. ``pairs`` and ``flow_masks``: the frame pairs, their optical flow and their masks (Section 3.2).
3. ``losses``, ``latent_phase`` and ``generator_phase``: the equations, and the two phases (Section 3.3).
4. ``driver``: runs both phases, and then the ``motion`` step.
   ``method`` sets them up for any generator, and ``result_file`` stores their result.
5. ``metrics``: E_warp (Eq. 9), and the measures that are reported with it.

``recipe=tempcons`` adds ``target``, ``added_losses``, ``motion_mapper``, ``frame_mapper``, ``solved_residuals``,
``step_size``, ``sharpness_guard``, ``patches`` and ``part_masks`` to the paper. ``curves``, ``validation`` and
``mask_images`` record a training. ``registered_mean`` (with ``frame_links``) and ``solver`` remove
flicker without a generator: both can solve a target, and the second also serves ``tempcons steady``.

This folder may import ``networks`` and ``base``. It knows nothing of faces, video files, editing or a run.
"""
