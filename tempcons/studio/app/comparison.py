"""The page behind "Compare in detail": the source next to the saved video.

A run's own report can't show that video. It knows nothing of the filters that are applied after the run.
"""

from pathlib import Path

from tempcons.run.report.page import SLICE_FRAMES, Video, templates, write_preview
from tempcons.video.clip import ClipConfig, open_clip

MAX_FRAMES = SLICE_FRAMES  # the videos are inside the page, which browsers must be able to load
PAGE = """{% extends "page.html" %}
{% import "videos.html" as player %}
{% block main %}
<section>
{% call player.wall(videos, "source", "result", wide=true) %}
<p>Drag the line to wipe between the source and the saved video.</p>
<p>The <a href="report.html">report of the run</a> shows how the face was edited and measured, without filters.</p>
{% endcall %}
</section>
{% endblock %}"""


def write_comparison(page: Path, source: Path, saved: Path, start: int, first_edited: int) -> None:
    """Write the page, which must lie next to a run's report. A long video is shown from where its edit begins.

    Args:
        start, first_edited: the ids in the source of the saved video's first frame, and of the first with the edit.

    Raises:
        InputError: a video can't be read, or the page can't be written.
    """
    result = open_clip(ClipConfig(str(saved)))
    total = len(result.frames)
    first = max(0, min(first_edited - start, total - MAX_FRAMES))
    shown = range(total)[first : first + MAX_FRAMES]
    original = open_clip(ClipConfig(str(source))).select(range(start, start + total))
    videos = []
    for name, clip in {"source": original, "result": result}.items():
        path = page.with_name(f"compared_{name}.mp4")
        write_preview(path, clip.frames.select(shown).stream(), clip.frames.size, result.fps)
        videos.append(Video.read(path, name, name.capitalize()))
    html = templates.from_string(PAGE).render(
        title=source.name,
        subtitle=f"Frames {shown[0]} to {shown[-1]} of the {total} saved ones. Source and result play in sync.",
        clock=videos[0],
        videos=videos,
    )
    page.write_text(html, encoding="utf-8")
