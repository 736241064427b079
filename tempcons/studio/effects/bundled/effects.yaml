# The effects that need no generator, and the shades of dyes. docs/filters.md shows how to add your own.
#
# The unit of positions and lengths is the distance between the eyes, and the origin lies between the eyes. x points
# sideways, towards the ear, and y points down. Spots, action units and furrows are mirrored to both halves of the face.
#
# An effect may have these keys:
#   layer         Its kind. The default is surface. The dyes are hair, grey_hair, lipstick and eyes. The other kinds are
#                 skin_tone, smooth, wrinkles, ageing and closed_eyes.
#   phrases       further texts that select the effect in a prompt
#   colour        the shade of a dye
#   absorption    for a skin tone: how much red, green and blue it absorbs, in log intensity
#   pigments      for a surface: a list of coats of paint, starting with the bottom coat
#   action_units  smooth pulls on the skin, each with a centre, a radius and a shift
#   shifts        a shift of single points of the mesh
#   furrows       folds, each with a path, a width and a depth
#   eye_opening   the relative change of the gap between the eyelids
#
# Each pigment needs a colour and a place. An opaque pigment has a colour, whose three RGB values are multiples of the
# skin's brightness. A transparent pigment has an absorption instead, from 0 to 1 for each channel. For the place, give
# Gaussian spots or a mask. A mask is a grey image of 512 px in the face's UV layout, which you store next to your file.

# They replace CSS colours of the same name: red hair isn't #ff0000. The first is the default.
shades:
  hair:
    blond: "#e0b884"
    blonde: "#e0b884"
    platinum: "#e8dcc8"
    red: "#9c3c1c"
    ginger: "#c06428"
    auburn: "#6c2c1c"
    brown: "#58381f"
    brunette: "#402818"
    black: "#181412"
    dark: "#241a14"
    grey: "#b4b2b0"
    gray: "#b4b2b0"
    silver: "#c4c6cc"
    white: "#e4e2e0"
    blue: "#2c58b8"
    green: "#2c8c50"
    pink: "#e478a8"
    purple: "#6c349c"
  lipstick:
    red: "#b02038"
    nude: "#bc625e"
    rose: "#c85a70"
    berry: "#8c2444"
    wine: "#701c2c"
  eyes:
    blue: "#4c749c"
    green: "#54784c"
    grey: "#687078"
    gray: "#687078"
    hazel: "#74602c"
    amber: "#9c641c"
    brown: "#48280f"

effects:
  scalp: {layer: scalp}
  hair: {layer: hair}
  cover_grey: {layer: grey_hair, colour: brunette}
  ageing: {layer: ageing, colour: grey}
  wrinkles: {layer: wrinkles}
  smooth: {layer: smooth, phrases: [smooth skin, smoother skin]}
  tan:
    layer: skin_tone
    phrases: [tan, tanned, tanned skin, suntan, suntanned]
    absorption: [0.17, 0.3, 0.44]  # melanin
  eyes: {layer: eyes}
  lipstick: {layer: lipstick}
  freckles:
    phrases: [freckles, freckled]
    pigments:
      - {absorption: [0.7, 0.95, 1.15], mask: freckles.png}
  blush:
    phrases: [blush, rouge, rosy cheeks, red cheeks, pink cheeks]
    pigments:
      - colour: [1.45, 0.68, 0.76]
        spots: [{centre: [0.74, 0.52], radius: [0.3, 0.2], slope: 0.4, opacity: 0.42}]
  eye_makeup:
    phrases: [eye make-up, eye shadow, eye liner, smoky eyes, smokey eyes]
    pigments:
      - colour: [1.7, 1.25, 0.95]  # shimmer
        spots: [{centre: [0.36, -0.1], radius: [0.13, 0.07], opacity: 0.5}]
      - colour: [0.62, 0.3, 0.58]  # shadow
        spots:
          - {centre: [0.62, -0.11], radius: [0.27, 0.1], slope: 0.15, opacity: 0.9}
          - {centre: [0.58, 0.07], radius: [0.2, 0.04], opacity: 0.45}
      - {colour: [0.08, 0.07, 0.08], mask: eye_liner.png}
  brows:  # stretches the person's own, and fills them with darker hairs
    phrases: [thick eyebrows, thicker eyebrows, bushy eyebrows, bold eyebrows, bolder eyebrows,
              thick brows, thicker brows, bushy brows, bold brows, bolder brows]
    pigments:
      - {absorption: [1, 1, 1], mask: brows.png}
    shifts:
      - {points: [70, 63, 105, 66, 107, 300, 293, 334, 296, 336], shift: [0, -0.045]}
      - {points: [55, 65, 52, 53, 46, 285, 295, 282, 283, 276], shift: [0, 0.012]}
  closed_eyes: {layer: closed_eyes, phrases: [closed eyes, shut eyes, eyes closed, eyes shut, close eyes]}
  lift:  # a part of younger: jowls, brows and the tip of the nose rise, and the lips fill
    action_units:
      - {centre: [0.72, 1.35], radius: [0.25, 0.3], shift: [-0.04, -0.045]}
      - {centre: [0.72, -0.3], radius: [0.25, 0.17], shift: [0.0, -0.04]}
      - {centre: [0.22, 0.62], radius: [0.13, 0.15], shift: [-0.02, -0.018]}
      - {centre: [0.12, 0.95], radius: [0.16, 0.07], shift: [0.0, -0.025]}
      - {centre: [0.12, 1.27], radius: [0.16, 0.08], shift: [0.0, 0.018]}
    eye_opening: 0.12
  sagging:  # a part of older: jowls, brows and the tip of the nose sink. The lips stay, or speech would be harder to read
    action_units:
      - {centre: [0.76, 1.45], radius: [0.15, 0.26], shift: [0.04, 0.055]}
      - {centre: [0.75, -0.22], radius: [0.22, 0.15], shift: [0.0, 0.035]}
      - {centre: [0.2, 0.62], radius: [0.13, 0.15], shift: [0.015, 0.015]}
    furrows:
      - {path: [[0.3, 0.5], [0.48, 0.76], [0.58, 1.1]], width: 0.035, depth: 0.17}
      - {path: [[0.46, 1.1], [0.53, 1.3], [0.53, 1.55]], width: 0.035, depth: 0.13}
      - {path: [[0.25, 0.13], [0.48, 0.29], [0.76, 0.22]], width: 0.028, depth: 0.12}
      - {path: [[0.0, -0.6], [0.35, -0.62], [0.7, -0.54]], width: 0.016, depth: 0.1}
      - {path: [[0.0, -0.73], [0.35, -0.75], [0.66, -0.68]], width: 0.016, depth: 0.09}
    eye_opening: -0.1
  cheek_raiser:  # AU 6, a part of the filter smile: cheeks and lower lids rise, with a pouch and crow's feet
    action_units:
      - {centre: [0.6, 0.42], radius: [0.24, 0.2], shift: [0.015, -0.05]}
      - {centre: [0.5, 0.05], radius: [0.11, 0.1], shift: [0.0, -0.015]}
      - {centre: [0.8, -0.1], radius: [0.12, 0.15], shift: [0.0, 0.015]}
    furrows:
      - {path: [[0.28, 0.12], [0.52, 0.2], [0.8, 0.12]], width: 0.024, depth: 0.13}
      - {path: [[0.74, 0.0], [0.85, 0.0], [0.96, 0.03]], width: 0.013, depth: 0.16}
      - {path: [[0.74, 0.05], [0.84, 0.09], [0.93, 0.17]], width: 0.013, depth: 0.14}
      - {path: [[0.3, 0.55], [0.48, 0.8], [0.55, 1.15]], width: 0.04, depth: 0.08}
    eye_opening: -0.3
  chubby:
    phrases: [chubby, chubbier, fat, fatter, plump, chubby cheeks]
    action_units:
      - {centre: [0.92, 1.0], radius: [0.36, 0.5], shift: [0.19, 0.05]}
      - {centre: [0.4, 1.7], radius: [0.35, 0.25], shift: [0.07, 0.07]}
      - {centre: [0.5, 0.4], radius: [0.25, 0.2], shift: [0.02, -0.02]}
      - {centre: [0.27, 0.62], radius: [0.12, 0.15], shift: [0.02, 0.0]}
    furrows:
      - {path: [[0.33, 0.48], [0.5, 0.75], [0.58, 1.1]], width: 0.06, depth: 0.08}
      - {path: [[0.0, 1.72], [0.25, 1.68], [0.48, 1.5]], width: 0.04, depth: 0.12}
    eye_opening: -0.1
  slim:
    phrases: [slim, slimmer, thin, thinner, skinny]
    action_units:
      - {centre: [0.92, 1.05], radius: [0.34, 0.45], shift: [-0.1, -0.02]}
    furrows:
      - {path: [[0.98, 0.45], [0.8, 0.8], [0.68, 1.15]], width: 0.11, depth: 0.1}
  angry:  # AU 4, 7, 9 and 15 of Ekman and Friesen, "Facial Action Coding System", 1978
    action_units:
      - {centre: [0.2, -0.33], radius: [0.22, 0.17], shift: [-0.06, 0.1]}
      - {centre: [0.85, -0.33], radius: [0.16, 0.16], shift: [0.0, -0.02]}
      - {centre: [0.28, 0.55], radius: [0.15, 0.2], shift: [0.01, -0.035]}
      - {centre: [0.47, 1.1], radius: [0.15, 0.2], shift: [-0.015, 0.055]}
    furrows:
      - {path: [[0.1, -0.55], [0.06, -0.38], [0.085, -0.2]], width: 0.03, depth: 0.2}
      - {path: [[0.0, -0.11], [0.12, -0.09]], width: 0.022, depth: 0.12}
      - {path: [[0.33, 0.42], [0.47, 0.66], [0.56, 0.95]], width: 0.05, depth: 0.11}
    eye_opening: -0.15
  surprised:  # AU 1, 2 and 5
    action_units:
      - {centre: [0.5, -0.42], radius: [0.3, 0.19], shift: [0.0, -0.13]}
    furrows:
      - {path: [[0.0, -0.63], [0.35, -0.63], [0.7, -0.56]], width: 0.024, depth: 0.07}
      - {path: [[0.0, -0.77], [0.35, -0.77], [0.7, -0.7]], width: 0.024, depth: 0.07}
    eye_opening: 0.3
  sad:  # AU 1, 4, 15 and 17
    phrases: [sad, sadder, unhappy]
    action_units:
      - {centre: [0.17, -0.36], radius: [0.17, 0.17], shift: [-0.035, -0.115]}
      - {centre: [0.8, -0.25], radius: [0.2, 0.2], shift: [0.0, 0.06]}
      - {centre: [0.46, 1.1], radius: [0.15, 0.22], shift: [-0.01, 0.115]}
      - {centre: [0.0, 1.3], radius: [0.2, 0.22], shift: [0.0, -0.02]}
    furrows:
      - {path: [[0.0, -0.66], [0.14, -0.65], [0.3, -0.6]], width: 0.024, depth: 0.08}
      - {path: [[0.09, -0.52], [0.06, -0.4], [0.08, -0.27]], width: 0.028, depth: 0.1}
      - {path: [[0.45, 1.08], [0.53, 1.22], [0.55, 1.42]], width: 0.045, depth: 0.13}
    eye_opening: -0.15

combinations:
  makeup:
    phrases: [make-up]
    parts: [{kind: eye_makeup, strength: 0.7}, {kind: blush, strength: 0.6}, {kind: lipstick, strength: 0.6, colour: rose}]
  heavy_makeup:
    phrases: [heavy make-up, bold make-up, full make-up]
    parts: [{kind: eye_makeup, strength: 1.3}, {kind: blush}, {kind: lipstick}]
