"""Recognise a GPS position in a text, as cameras write it into subtitles, chapters and tags."""

import logging
import re
from pathlib import Path

log = logging.getLogger(__name__)

KEYWORDS = ("location", "gps", "xyz", "latitude", "longitude")  # a tag whose name has one of these holds a position
DEGREES = r"[-+]?(?<!\d)\d{1,3}[.,]\d{3,}"  # three decimals place a point within 100 m
POSITION = re.compile(
    "|".join(
        (
            r"\b(gps|home|rtk)\W{0,3}[nsew]?\W{0,3}\d{1,3}[.,]\d+\W{1,4}[nsew]?\W{0,3}\d",  # GPS (10.0, 20.0, 19)
            r"(\b|_|gps)(lat|lon|lng|latitude|longt?itude)\W{0,4}[nsew]?\W?\d{1,3}[.,]\d",  # [latitude: 10.0]
            r"\bG[ABLNP](GGA|GLL|GNS|RMC),",  # a sentence of NMEA 0183
            rf"{DEGREES}\s*°?\s*[ns]\W{{1,3}}{DEGREES}|\b[ns]\W?{DEGREES}\W{{1,3}}[ew]\W?{DEGREES}",  # N10.000 E20.000
            r"\b\d{1,3}\.\d{4,}°?\s*[,;/ ]\s*[-+]?\d{1,3}\.\d{4,}",  # 10.0000, 20.0000
            r"[-+]\d{2,6}\.\d+[-+]\d{3,7}\.\d+",  # ISO 6709
            r"\d\s*(°|deg)\s*\d{1,2}(\.\d+)?\s*['\u2032].{0,12}[nsew]\b",  # degrees and minutes
        )
    ),
    re.IGNORECASE,
)


def has_position(text: str | bytes) -> bool:
    """Return whether a text gives coordinates. Bytes may be in any encoding that is based on ASCII, or in UTF-16."""
    if isinstance(text, bytes):
        text = text.replace(b"\0", b"").decode(errors="replace")
    return POSITION.search(text) is not None


def is_location_tag(name: str, value: str) -> bool:
    """Return whether a tag of a file, a track or a chapter tells where a video was recorded."""
    return any(word in name.lower() for word in KEYWORDS) or has_position(value)


def log_left_out(what: str, source: Path) -> None:
    """Say that something of a source, such as "the GPS position", isn't copied."""
    log.info("render: %s of %s is left out; render.keep_location=true keeps it", what, source.name)
