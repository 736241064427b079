"""``edit=examples``: a style from portraits. Of its steps, 2, 3, 7 and 8 are in :mod:`tempcons.editing.styles`.

1. ``examples``, ``example_faces``, ``example_fit``: an upright crop and a mesh for each portrait that fits.
2. ``generated``: people who speak, blink and sit in dim light, with per-channel noise maps as an inverted clip has.
3. ``inverted``: a clip's most diverse frames and some of its blinks. In the clip's steps, they are every second person.
4. ``filter_fit``: the smoothing, saturation and lines that bring photos closest to the examples.
5. ``atlas``, ``example_hair``: the examples' mean proportions and texture, with the detail and the ears of the most
   typical one. What its hair covers comes from the other side of its face, or else stays the person's.
6. ``transfer``: each person with those, but with their own skin tone, beard, glasses, lids, horizontal gaze and mouth.
7. ``training``: tunes the generator from 16 px up to render these targets, with LPIPS and L1 at 256 px, and a loss on
   patterns that repeat.
8. ``detail``: tunes only the layers above 128 px, which the 256 px head replaces. Their image matches the head's at
   256 px, and gets the targets' detail at 512 px. 1024 px interpolates that image.
"""
