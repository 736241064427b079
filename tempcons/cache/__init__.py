"""The on-disk cache of finished stages, and its keys."""

from tempcons.cache.component_key import component_key
from tempcons.cache.stages import CHECKPOINT, MANIFEST, Cache, find_damage, hash_array, hash_file, locked, make_key
from tempcons.runtime.json_file import write_json

__all__ = [
    "CHECKPOINT",
    "MANIFEST",
    "Cache",
    "component_key",
    "find_damage",
    "hash_array",
    "hash_file",
    "locked",
    "make_key",
    "write_json",
]
