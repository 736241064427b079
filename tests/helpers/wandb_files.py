"""Read the file of an offline W&B run: protobuf records in LevelDB's log format."""

import json
import struct
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from wandb.proto.wandb_internal_pb2 import Record

BLOCK, HEADER = 32768, 7  # bytes; the file and each chunk have a header of this length
ENDS_RECORD = (1, 4)  # kinds of chunks: a whole record, and the last part of one


@dataclass
class OfflineRun:
    info: Any  # with display_name, project, entity and run_group
    config: dict[str, Any]
    history: list[dict[str, Any]]
    summary: dict[str, Any]
    axes: dict[str, str]  # the key of the x axis, by a pattern of keys


def read_run(folder: Path) -> OfflineRun:
    """Read the only W&B run in the folder of a run."""
    [path] = folder.glob("wandb/offline-run-*/run-*.wandb")
    records = list(_records(path.read_bytes()))
    info = next(record.run for record in records if record.HasField("run"))
    history = [_values(record.history.item) for record in records if record.HasField("history")]
    summary = _values(item for record in records for item in record.summary.update)
    axes = {record.metric.glob_name: record.metric.step_metric for record in records if record.HasField("metric")}
    config = _values(info.config.update) | _values(item for record in records for item in record.config.update)
    return OfflineRun(info, config, history, summary, axes)


def _values(items: Iterable[Any]) -> dict[str, Any]:
    return {item.key or item.nested_key[0]: json.loads(item.value_json) for item in items}


def _records(data: bytes) -> Iterator[Record]:
    position, record = HEADER, b""
    while position + HEADER <= len(data):
        _, length, kind = struct.unpack_from("<IHB", data, position)
        record += data[position + HEADER : position + HEADER + length]
        position += HEADER + length
        if -position % BLOCK < HEADER:
            position += -position % BLOCK
        if kind in ENDS_RECORD:
            yield Record.FromString(record)
            record = b""
