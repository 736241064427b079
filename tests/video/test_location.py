"""No part of a result tells where it was recorded, unless that is asked for."""

import av
import numpy as np
import pytest
from brushes import shared_clip
from PIL import ExifTags, Image
from test_companions import CHAPTERS, FRAMES, TAGS, TEXTS, annotated_video, read_subtitles
from videos import encode

from tempcons.video.location import has_position
from tempcons.video.photo import read_metadata, write_photo
from tempcons.video.read import probe
from tempcons.video.write import settings_like, write_video

POSITIONS = [
    "F/2.8, SS 100, ISO 100, GPS (10.0000, 20.0000, 19), D 3.2m",
    "HOME(20.1,-10.2) 2020.01.02 BAROMETER:1.9",
    "[iso : 100] [latitude: 10.5] [longtitude : -20.25] [rel_alt: 3.1]",
    "$GPRMC,123519,A,1000.038,N,02000.000,E,022.4,084.4,230394,003.1,W*6A",
    "gsensori,4,512,000,-12,003;GNGGA,123519,1000.038,N",
    "52 km/h N10.123 E20.456",
    "10.123 S, 20.456 W",
    "-10.12345, 120.54321",
    "+10.12+020.45+019.000/",
    "10°12'34.5\"N 20°45'6\"E",
    '<rdf:Description exif:GPSLatitude="10,12.5N"/>',
]
ORDINARY = ["The GPS is broken again.", "Give me some latitude, 2 days.", "It's 3.14159, not 3.2", "Home, 10.30 pm"]
ORDINARY += ["That took so long, 2.5 hours.", "It costs 1,000,000 or 2,500,000", "Turn 90°, then 5' to the east"]


@pytest.mark.parametrize("text", [*POSITIONS, *ORDINARY])
def test_a_position_is_told_from_dialogue(text):
    assert has_position(text) == has_position(text.encode()) == (text in POSITIONS)


def rewritten(source, path, keep_location=False):
    video = probe(source)
    return write_video(path, FRAMES[: len(video)], settings_like(source, 25, video.timestamps_s, keep_location))


@pytest.mark.slow
@pytest.mark.parametrize("keep_location", [False, True])
@pytest.mark.parametrize(("table", "key"), [(TEXTS, (1200, 1900)), (CHAPTERS, (0, 800)), (TAGS, "comment")])
def test_a_position_in_a_text_is_copied_only_on_request(tmp_path, monkeypatch, table, key, keep_location):
    monkeypatch.setitem(table, key, POSITIONS[0].encode() if table is TEXTS else POSITIONS[0])
    result = rewritten(annotated_video(tmp_path / "drone.mp4", "mov_text"), tmp_path / "out.mp4", keep_location)
    assert (b"10.0000" in result.read_bytes()) == keep_location
    if table is not TEXTS:
        assert read_subtitles(result) == TEXTS


@pytest.mark.slow
def test_the_track_of_a_drone_is_left_out(tmp_path):
    source = shared_clip("inputs/defaults/gps_in_subtitles.mp4")
    assert b"GPS (" in source.read_bytes()
    assert b"GPS (" not in rewritten(source, tmp_path / "out.mp4").read_bytes()


@pytest.mark.slow
def test_a_data_track_is_left_out(tmp_path):
    source = tmp_path / "camera.ts"
    with av.open(encode(tmp_path / "plain.ts", FRAMES)) as plain, av.open(source, "w") as container:
        track = container.add_stream_from_template(plain.streams.video[0])
        telemetry = av.Packet(POSITIONS[2].encode())
        telemetry.stream = container.add_data_stream("bin_data")
        telemetry.pts = telemetry.dts = 0
        container.mux(telemetry)
        for packet in filter(lambda packet: packet.size, plain.demux(video=0)):
            packet.stream = track
            container.mux(packet)
    assert b"latitude" in source.read_bytes()
    assert b"latitude" not in rewritten(source, tmp_path / "out.mp4").read_bytes()


@pytest.mark.slow
def test_an_attached_track_and_xmp_are_left_out(tmp_path):
    source = tmp_path / "camera.mkv"
    with av.open(annotated_video(tmp_path / "plain.mp4", "mov_text")) as plain, av.open(source, "w") as container:
        container.metadata["xmp"] = POSITIONS[-1]
        container.add_attachment("track.gpx", "application/gpx+xml", POSITIONS[2].encode())
        track = container.add_stream_from_template(plain.streams.video[0])
        for packet in filter(lambda packet: packet.size, plain.demux(video=0)):
            packet.stream = track
            container.mux(packet)
    assert source.read_bytes().count(b"atitude") == 2
    assert b"atitude" not in rewritten(source, tmp_path / "out.mkv").read_bytes()


@pytest.mark.parametrize("keep_location", [False, True])
def test_a_photo_keeps_no_place_in_its_notes(tmp_path, keep_location):
    exif = Image.Exif()
    exif[ExifTags.Base.Make] = "Maker"
    exif[ExifTags.Base.ImageDescription] = POSITIONS[0]
    exif[ExifTags.IFD.Exif] = {ExifTags.Base.MakerNote: b"Hometown"}
    Image.new("RGB", (8, 8)).save(tmp_path / "a.jpg", exif=exif, xmp=POSITIONS[-1].encode())
    metadata = read_metadata(tmp_path / "a.jpg", keep_location)
    result = write_photo(tmp_path / "out", np.zeros((8, 8, 3), np.uint8), metadata).read_bytes()
    assert b"Maker" in result
    assert b"GPSLatitude" not in result
    assert (b"Hometown" in result) == (b"10.0000" in result) == keep_location
