"""A disk that fills up after the check at the start: one clear error, no half-written file, and no lost video.

The disk is a real one: a small file system in memory, which only the command's process sees.
"""

import json
import shutil
import subprocess
import sys

import pytest
from tiny import ROOT
from tiny_family import face_clip

pytestmark = pytest.mark.slow

ON_SMALL_DISK = ["unshare", "-rm", "sh", "-c", 'mount -t tmpfs -o size=310m tmpfs disk && exec "$@"', "sh"]
RUN = "clip.path=talk.mp4 align.landmarks_path=points.npy inversion=encoder phase1.steps=1 phase2.steps=1"


@pytest.mark.parametrize(
    ("command", "finished"),
    [
        pytest.param(
            "steady talk.mp4",
            {
                "tempcons.tools.deflicker.steps.write_frames": [],
                "tempcons.tools.deflicker.steps.make_plan": [],
                "tempcons.tools.deflicker.run.write_video": [],
                "tempcons.tools.deflicker.run.write_report": [],
            },
            id="steady",
        ),
        pytest.param(
            f"{RUN} edit=nada_sketch logger=csv flow=dis metrics.every_epochs=0",
            {
                "tempcons.consistency.training.fit": [],  # there is no room for the record of a log
                "tempcons.run.report.report.render_run": ["full.mp4", "train.log"],
            },
            id="run",
        ),
    ],
)
def test_a_disk_that_fills_up_gives_one_error(tmp_path, command, finished):
    """``finished`` has the files that remain, by the function before which the disk is filled."""
    (tmp_path / "disk").mkdir()
    if not shutil.which("unshare") or subprocess.run([*ON_SMALL_DISK, "true"], cwd=tmp_path).returncode:
        pytest.skip("needs Linux's user namespaces, to mount a small disk")
    face_clip(tmp_path, 3)
    program = [sys.executable, ROOT / "tests" / "helpers" / "filling_disk.py", tmp_path, ",".join(finished)]
    ended = subprocess.run([*ON_SMALL_DISK, *program, *command.split()], cwd=tmp_path, capture_output=True, text=True)
    assert ended.returncode == 0, ended.stderr
    results = json.loads((tmp_path / "results.json").read_text(encoding="utf-8"))
    assert {function: sorted(result["files"]) for function, result in results.items()} == finished
    for result in results.values():
        [error] = [line for line in result["err"].splitlines() if line.startswith("error:")]
        assert "No space left on device" in error
        assert "Traceback" not in result["err"]
        assert (result["code"], result["code_with_space"]) == (1, 0)
