"""What is said about a source before any work."""

import subprocess
import sys

import av
import pytest
from command_line import ROOT
from PIL import Image
from videos import encode, moving_square

from tempcons.video.clip import ClipConfig, open_clip

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("mode", ["left_right", "bottom_top", "mono"])
def test_the_loss_of_a_3d_flag_that_no_mp4_has_is_logged(tmp_path, caplog, mode):
    with av.open(encode(tmp_path / "flat.mp4", moving_square(3))) as flat, av.open(tmp_path / "3d.mkv", "w") as stereo:
        track = stereo.add_stream_from_template(flat.streams.video[0])
        track.metadata["stereo_mode"] = mode
        for packet in filter(lambda packet: packet.size, flat.demux()):
            packet.stream = track
            stereo.mux(packet)
    open_clip(ClipConfig(str(tmp_path / "3d.mkv")))
    assert (f"stereo_mode={mode}" in caplog.text) == ("3D flag" in caplog.text) == (mode == "bottom_top")


@pytest.mark.parametrize("command", ["compare", "steady"])
def test_limits_are_checked_before_pytorch_is_imported(tmp_path, command):
    Image.new("1", (8200, 8200)).save(tmp_path / "1.png")
    code = "import sys; sys.modules['torch'] = None; import tempcons.__main__ as m; m.main()"
    arguments = [command, encode(tmp_path / "a.mp4", moving_square(2)), tmp_path]
    done = subprocess.run([sys.executable, "-c", code, *arguments], cwd=ROOT, capture_output=True, text=True)
    assert done.returncode == 1
    assert "67,240,000 pixels; the limit for a video frame is 67,108,864" in done.stderr
