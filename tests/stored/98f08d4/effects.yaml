shades:
  hair: {copper: "#b4562a"}
effects:
  red_nose:
    phrases: [a clown's nose]
    pigments:
      - colour: [1.5, 0.2, 0.2]
        spots: [{centre: [0, 0.52], radius: [0.15, 0.15], opacity: 2}]
  martian: {layer: skin_tone, absorption: [0.5, 0, 0.4]}
  war_paint:
    pigments:
      - {absorption: [0.2, 0.6, 0.9], mask: stripe.png}
      - colour: [0.6, 0.3, 0.6]
        spots: [{centre: [0.62, -0.11], radius: [0.27, 0.1], slope: 0.15, opacity: 0.9}]
  grin:
    action_units:
      - {centre: [0.47, 1.1], radius: [0.15, 0.2], shift: [0.05, -0.1]}
    shifts:
      - {points: [70, 63, 300, 293], shift: [0, -0.045]}
    furrows:
      - {path: [[0.3, 0.5], [0.48, 0.76], [0.58, 1.1]], width: 0.035, depth: 0.17}
    eye_opening: -0.1
combinations:
  clown:
    parts: [{kind: red_nose}, {kind: hair, colour: copper}, {kind: lipstick, strength: 2}]
