"""``tempcons compare``: scores the face in any tools' edits of one video, and shows them on one page."""

import logging
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import pandas as pd

from tempcons.base.arrays import resized
from tempcons.base.cache import Cache, write_json
from tempcons.base.cache.code_hash import hash_code
from tempcons.consistency.metrics.common_pairs import describe_left_out
from tempcons.errors import InputError
from tempcons.faces.align import crops_of, track_face
from tempcons.networks.context import Context
from tempcons.networks.family import load_family
from tempcons.run.config import Config
from tempcons.run.metrics import identity
from tempcons.run.metrics.full_frames import Metrics
from tempcons.run.metrics.table import cells, print_table
from tempcons.run.preflight import prepare_run
from tempcons.run.report.charts import build_chart
from tempcons.run.report.full_frames import MAX_COMPARED_FRAMES, PER_FRAME, compare_full_frames
from tempcons.run.report.page import Video, templates
from tempcons.run.report.report import FULL_COLUMNS, provenance
from tempcons.tools.comparison.inputs import SOURCE
from tempcons.tools.comparison.matching import describe_match, match_frames
from tempcons.tools.placement import describe_margins, find_margins, uncrop, uncropped_size
from tempcons.tools.registration import resampled_frames
from tempcons.video.clip import FEWEST, ClipConfig, read_clip
from tempcons.video.clip_frames import Clip

log = logging.getLogger(__name__)

CHARTS = {
    "Flicker to the next frame, minus the source's": "flicker",
    "Change of the face (0 to 255)": "change",
    "Error of the mouth's opening, in face heights": "lip_error",
}


@dataclass(frozen=True)
class MatchedVideos:
    """A source and its edits, reduced to the frames that all of them show."""

    source: Clip
    # The clips by name, with the source first. All have the source's frame ids and size, but only as much detail as the
    # smallest video.
    videos: dict[str, Clip]
    notes: list[str]  # what was corrected or left out


def run(config: Config, paths: Mapping[str, str], folder: Path) -> dict[str, Metrics]:
    """Score edits of ``config.clip``, write the report into a folder, and return the metrics by name.

    Args:
        paths: videos or folders of images, by name. The name "source" is reserved.

    Raises:
        TempconsError: something the user can fix.
    """
    device = prepare_run(config, Path(config.output.root))
    cache = Cache(Path(config.output.cache))
    matched = match_videos(config.clip, paths, cache)
    for note in matched.notes:
        log.warning("compare: %s", note)
    has_identity = config.metrics.identity or identity.is_downloaded()
    network = identity.load_face_network(device) if has_identity else None
    context = Context(load_family(config.family, device), cache, config.trainer)
    geometry = track_face(matched.source, config.align, context.family.size, cache)
    # Number the clips, because names given by the user may not be valid file names.
    clips = {
        SOURCE if name == SOURCE else str(number): clip for number, (name, clip) in enumerate(matched.videos.items())
    }
    streams = {key: clip.frames.stream() for key, clip in clips.items()}
    depends = {**clips, "matching": hash_code(__name__)}  # the clips are cropped and resized as they are read
    copies = compare_full_frames(streams, depends, matched.source, geometry, context)
    metrics = dict(zip(matched.videos, copies.values(), strict=True))
    if network is not None:
        aligned = geometry.aligned
        size = context.family.size
        crops = {
            name: crops_of(clip.at(aligned.frame_ids), aligned.quads, size) for name, clip in matched.videos.items()
        }
        scores = identity.identity_scores(crops, crops[SOURCE], aligned.scenes, network, device)
        metrics = {name: row | scores[name] for name, row in metrics.items()}
    columns = [*FULL_COLUMNS, *(identity.IDENTITY if has_identity else ())]
    left_out = describe_left_out(metrics)
    write_report(folder, dict(zip(matched.videos, copies, strict=True)), metrics, columns, matched.notes + left_out)
    measured = replace(config, metrics=replace(config.metrics, identity=has_identity))
    write_json(folder / "manifest.json", {**provenance(measured, matched.source, context), "videos": dict(paths)})
    print_table(f"the face in {len(geometry)} frames", metrics, columns, baseline=SOURCE)
    for note in left_out:
        print(f"{note}.")
    if not has_identity:
        print("Identity is not measured: metrics.identity=true downloads its network (110 MB)")
    return metrics


def match_videos(config: ClipConfig, paths: Mapping[str, str], cache: Cache) -> MatchedVideos:
    """Read a source and its edits, and match their frames and sizes.

    Raises:
        InputError: a video can't be read or doesn't match the source, or the videos share too few frames.
    """
    full_source = read_clip(replace(config, start=0, end=None, stride=1, num_frames=None), cache)
    edits = {name: read_clip(ClipConfig(path), cache) for name, path in paths.items()}
    for clip in (full_source, *edits.values()):
        if len(clip.frames) < FEWEST:
            raise InputError("compare", f"{clip.source.name} is a single picture", "give videos, or folders of frames")
    matches = {name: match_frames(clip, full_source) for name, clip in edits.items()}
    corrections = {name: describe_match(frames) for name, frames in matches.items()}
    notes = [f"{name}: {text}; corrected" for name, text in corrections.items() if text]
    requested = config.frame_ids(full_source.timestamps_s)
    ids = [frame_id for frame_id in requested if all(frame_id in frames for frames in matches.values())]
    if len(ids) < FEWEST:
        spans = ", ".join(f"{name} shows {min(frames)} to {max(frames)}" for name, frames in matches.items())
        finding = f"{len(ids)} of the chosen frames of {full_source.source.name} are in all videos: {spans}"
        raise InputError("compare", finding, "give edits of the same part, and check clip.start and clip.end")
    if len(ids) < len(requested):
        notes.append(f"{len(ids)} of the source's {len(requested)} frames are in all videos; the others are left out")
    if config.num_frames is None and len(ids) > MAX_COMPARED_FRAMES:
        scored = f"the first {MAX_COMPARED_FRAMES} of {len(ids)} frames are scored"
        notes.append(f"{scored}; use clip.start and clip.num_frames for others")
        ids = ids[:MAX_COMPARED_FRAMES]
    source = replace(full_source.select(ids), fps=full_source.fps * (len(ids) - 1) / (ids[-1] - ids[0]))
    videos = {SOURCE: source} | {name: edits[name].select([matches[name][i] for i in ids]) for name in edits}
    sizes = {name: clip.frames.size for name, clip in videos.items()}
    for name in edits:
        if (margins := find_margins(videos[name], source)) is not None:
            notes.append(f"{name}: {describe_margins(margins)}; corrected")
            sizes[name] = uncropped_size(videos[name], source, margins)
            videos[name] = uncrop(videos[name], source, margins)
    smallest = min(sizes.values())
    if len(set(sizes.values())) > 1:
        listed = ", ".join(f"{name} {width}x{height}" for name, (height, width) in sizes.items())
        notes.append(f"the sizes differ ({listed}); all are scored at {smallest[1]}x{smallest[0]}")
    videos = {name: _resize_to_source(clip, source, smallest) for name, clip in videos.items()}
    return MatchedVideos(source, videos, notes)


def _resize_to_source(clip: Clip, source: Clip, resolution: tuple[int, int]) -> Clip:
    """Give a clip the source's size and metadata, after reducing its detail to ``resolution`` (H, W).

    Blur hides flicker, so all videos must be scored with the same amount of detail.
    """
    size = source.frames.size
    frames = resampled_frames([clip.frames], lambda frame: resized(resized(frame, resolution), size), size)
    return replace(source, frames=frames, key=f"{clip.key}-{resolution}")


def write_report(
    folder: Path, copies: Mapping[str, Path], metrics: Mapping[str, Metrics], columns: Sequence[str], notes: list[str]
) -> None:
    """Write ``report.html``, ``metrics.json`` and ``per_frame.csv``.

    Args:
        copies: preview videos by name, the source first, from :func:`compare_full_frames`.
    """
    per_frame = pd.read_csv(copies[SOURCE].with_name(PER_FRAME), dtype={"video": str})
    per_frame["video"] = per_frame["video"].map({path.stem: name for name, path in copies.items()})
    edits = [name for name in copies if name != SOURCE]
    charted = per_frame[list(CHARTS.values())].clip(lower=0)
    rows = [charted[per_frame["video"] == name].to_dict("records") for name in edits]
    videos = [Video.read(path, title=name) for name, path in copies.items()]
    page = templates.get_template("compare.html").render(
        title=f"Edits compared: {', '.join(edits)}",
        subtitle=f"{len(videos[0].info)} frames. All videos play in sync.",
        clock=videos[0],
        videos=videos,
        notes=notes,
        table=cells(metrics, columns, SOURCE),
        variants=edits,
        charts=[build_chart(title, key, 1.0, rows) for title, key in CHARTS.items()],
    )
    folder.mkdir(parents=True, exist_ok=True)
    per_frame.to_csv(folder / PER_FRAME, index=False)
    write_json(folder / "metrics.json", {"videos": metrics, "notes": notes})
    (folder / "report.html").write_text(page, encoding="utf-8")
