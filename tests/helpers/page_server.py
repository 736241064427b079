"""``tempcons app``, but only the clip named REFINED is inverted in the background.

An inversion starts a process that imports PyTorch, and most of the page's tests never wait for its result.
"""

import sys

from tempcons.__main__ import main
from tempcons.studio.app.chosen_face import ChosenFace

REFINED = "talk.mp4"

if __name__ == "__main__":
    refine = ChosenFace.refine

    def refine_one_clip(face: ChosenFace, part: range) -> None:
        if face._frames.clip.source.name == REFINED:
            refine(face, part)

    ChosenFace.refine = refine_one_clip
    sys.argv[1:1] = ["app"]
    main()
