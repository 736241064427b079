"""Turn painted frames into a filter, using only networks that allow commercial use.

1. The picture is registered to its frame, and ``separation`` splits its change among mesh, head, body and background.
2. What the mesh can't hold becomes a sprite. Uncovered background comes from the picture, and from frames that show it.
3. In each frame, the head's pose places the sprite, and the optical flow to the unedited keyframe refines that
   (:mod:`tempcons.studio.filters.portrait`). Head and body each take from the keyframes that are most like the
   frame. On other takes, the pose alone places it.
4. The sprite gets the frame's light, blur and grain. Hands, and things whose colour the keyframe lacks there, stay in
   front.

A restyled picture (``restyling``) is registered by the directions of its edges. Its background moves with the camera,
and up to three people with their poses; lids and lips follow the mesh. Each frame keeps as much of its own detail as
the picture keeps of its frame's: all under a change of colour, and none in a redrawn picture. The more exactly the
analogy reproduces the picture, the sooner it takes over. Teeth and closed lids get the face's change of colour.
"""
