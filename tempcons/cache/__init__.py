"""The on-disk cache of finished stages, and its keys."""

from tempcons.cache.component_key import component_key
from tempcons.cache.keys import hash_array, hash_file, hash_file_once, make_key
from tempcons.cache.stages import CHECKPOINT, MANIFEST, Cache, find_damage, locked
from tempcons.runtime.json_file import write_json

__all__ = [
    "CHECKPOINT",
    "MANIFEST",
    "Cache",
    "component_key",
    "find_damage",
    "hash_array",
    "hash_file",
    "hash_file_once",
    "locked",
    "make_key",
    "write_json",
]
