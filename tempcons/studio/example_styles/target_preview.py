"""A sheet that shows, before the training, what a style will be trained to render."""

import logging
from pathlib import Path

import cv2
from PIL import Image, ImageDraw

from tempcons.editing.styles.portrait import AlignedPortrait, PortraitFolder
from tempcons.faces import mesh
from tempcons.studio.example_styles.examples import Examples

log = logging.getLogger(__name__)

TARGETS_FILE = "style_targets.jpg"
COLUMNS, TILE_PX = 6, 384
CONTOURS, CONTOUR_COLOUR = (mesh.OUTLINE, mesh.LEFT_EYE, mesh.RIGHT_EYE, mesh.OUTER_LIPS), (0, 255, 0)


def save_target_preview(path: Path, examples: Examples, people: PortraitFolder, targets: PortraitFolder) -> None:
    """Write a row of generated people, a row of their targets, and all examples with their meshes; log the path."""
    columns = min(len(people), COLUMNS)
    tiles = [
        _tile(portraits[number], caption)
        for portraits, caption in ((people, "generated person"), (targets, "target"))
        for number in range(columns)
    ]
    tiles += [_tile(example, name, with_mesh=True) for example, name in zip(examples, examples.names, strict=True)]
    save_sheet(path, [tiles[start : start + columns] for start in range(0, len(tiles), columns)])
    log.info("style: %s shows the targets of the training; if they look wrong, stop and change the examples", path)


def save_sheet(path: Path, rows: list[list[Image.Image]]) -> None:
    """Write rows of equally large square tiles as one picture. Short rows end in white."""
    side = rows[0][0].width
    sheet = Image.new("RGB", (max(map(len, rows)) * side, len(rows) * side), "white")
    for row, tiles in enumerate(rows):
        for column, tile in enumerate(tiles):
            sheet.paste(tile, (column * side, row * side))
    sheet.save(path, quality=92)


def _tile(portrait: AlignedPortrait, caption: str, with_mesh: bool = False) -> Image.Image:
    pixels = portrait.pixels.copy()
    if with_mesh:
        contours = [portrait.points[contour, :2].round().astype("int32") for contour in CONTOURS]
        cv2.polylines(pixels, contours, isClosed=True, color=CONTOUR_COLOUR, lineType=cv2.LINE_AA)
    tile = Image.fromarray(pixels).resize((TILE_PX, TILE_PX), Image.Resampling.LANCZOS)
    # A file's name may hold bytes that are no text.
    caption = caption.encode(errors="replace").decode()
    ImageDraw.Draw(tile).text((6, 4), caption, "white", font_size=16, stroke_width=2, stroke_fill="black")
    return tile
