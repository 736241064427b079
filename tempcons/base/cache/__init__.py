"""The on-disk cache of finished stages, and its keys. It may import ``settings`` and ``runtime``."""

from tempcons.base.cache.component_key import component_key, hash_named_files
from tempcons.base.cache.keys import hash_array, hash_file, hash_file_once, make_key
from tempcons.base.cache.stages import CHECKPOINT, MANIFEST, Cache, find_damage, locked
from tempcons.base.runtime.json_file import write_json

__all__ = [
    "CHECKPOINT",
    "MANIFEST",
    "Cache",
    "component_key",
    "find_damage",
    "hash_array",
    "hash_file",
    "hash_file_once",
    "hash_named_files",
    "locked",
    "make_key",
    "write_json",
]
