"""The on-disk cache of finished stages, and its keys."""

# ruff: noqa: F401

from tempcons.base.cache.component_key import component_key, hash_named_files
from tempcons.base.cache.keys import hash_array, hash_file, hash_file_once, make_key
from tempcons.base.cache.stages import CHECKPOINT, MANIFEST, Cache, CachedStage, find_damage, locked
from tempcons.base.runtime.new_files import write_json
