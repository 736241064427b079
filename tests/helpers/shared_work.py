"""Shortcuts for work that hundreds of tests repeat. Each caches the results of a function, and changes none.

TEMPCONS_TEST_CACHES=0 switches off those of :func:`share_work`.
"""

import copy
import os
import time
from pathlib import Path

import pytest
from remembered import contents, remembered
from shared_settings import share_composition, share_recipes
from tiny import ROOT

from tempcons.base.arrays import dis_flow
from tempcons.base.cache import code_hash
from tempcons.base.cache.keys import hash_file, hash_file_once
from tempcons.faces.masks.person import segment_person
from tempcons.networks import family
from tempcons.networks.lite import LiteNetwork
from tempcons.studio.keyframes import placement

# Slow functions that depend on their arguments alone, with the modules that call them most.
CALLERS = {
    dis_flow: ["compositing.keyframe_flow", "networks.flow", "base.arrays"],
    segment_person: [f"studio.keyframes.{name}" for name in ("restyled_matte", "restyling", "separation", "sprites")],
    placement._features: ["studio.keyframes.placement"],
}
SETTLED_S = 1  # a younger file could be written again without a change of its modification time


def share_work(patch: pytest.MonkeyPatch) -> None:
    """Switch on the caches that suit every test."""
    if os.environ.get("TEMPCONS_TEST_CACHES") != "0":
        share_composition(patch)
        share_recipes(patch)
        share_hashes(patch)
        share_code_hashes(patch)
        share_image_analysis(patch)
        share_generator(patch)


def share_hashes(patch: pytest.MonkeyPatch) -> None:
    """Hash each file of weights once, and again when it changes."""

    def hash_once(path: Path) -> str:
        is_settled = time.time() - path.stat().st_ctime > SETTLED_S
        return hash_file_once(path.resolve()) if is_settled else hash_file(path)

    for module in "networks.weights.assets", "networks.weights.registry":
        patch.setattr(f"tempcons.{module}.hash_file", hash_once)


def share_code_hashes(patch: pytest.MonkeyPatch) -> None:
    """Hash each module of the checkout once. The tests that change the package's code have a copy of it."""

    def key_of(module: str) -> str | None:
        return module if code_hash.ROOT == ROOT else None

    patch.setattr(code_hash, "hash_code", remembered(code_hash.hash_code, key_of))


def share_image_analysis(patch: pytest.MonkeyPatch) -> None:
    """Remember the small networks' outputs, the flow, the person's mask and the SIFT features that given pixels have.

    Many tests track and paint the same frames of the demo clip. All of the code around these still runs each time.
    """
    run_network = remembered(LiteNetwork.__call__, lambda network, image: (network, contents(image)))
    patch.setattr(LiteNetwork, "__call__", run_network)
    for function, modules in CALLERS.items():
        shared = remembered(function)
        for module in modules:
            patch.setattr(f"tempcons.{module}.{function.__name__}", shared)


def share_generator(patch: pytest.MonkeyPatch) -> None:
    """Unpack the published generator once for each size, and give each run its own copy."""
    load, loaded = family.load_mobile_generator, {}

    def load_once(path: Path, size: int):
        if (key := (path, path.stat().st_mtime_ns, size)) not in loaded:
            loaded[key] = load(path, size)
        return copy.deepcopy(loaded[key])

    patch.setattr(family, "load_mobile_generator", load_once)


def share_families(patch: pytest.MonkeyPatch) -> None:
    """Give runs with the same settings the same networks. This suits only tests that keep their files of weights."""
    families = {}

    def load_once(*arguments):
        key = repr(arguments)
        if key not in families:
            families[key] = family.load_family(*arguments)
        return families[key]

    patch.setattr("tempcons.run.stages.job.load_family", load_once)
