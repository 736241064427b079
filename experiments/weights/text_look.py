"""Train a style from a text, as edit=nada_text does, and save it as a weight file.

python -m experiments.weights.text_look oil.safetensors "edit.target=oil painting"
"""

import argparse
from pathlib import Path

from experiments.weights.generated_faces import LICENCE
from tempcons.api import compose
from tempcons.base.cache import Cache
from tempcons.networks.context import Context
from tempcons.networks.family import load_family
from tempcons.networks.weights.assets import save_asset
from tempcons.run.preflight import prepare_run


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("out", type=Path)
    parser.add_argument("settings", nargs="*", help="as for train.py edit=nada_text")
    args = parser.parse_args()
    config = compose("edit=nada_text", *args.settings)
    family = load_family(config.family, prepare_run(config, args.out.parent), config.inversion.encoder)
    context = Context(family, Cache(Path(config.output.cache)), config.trainer, config.seed)
    look = config.edit.editor.prepare(context).trained  # type: ignore[attr-defined]
    about = {"source": config.edit.source, "target": config.edit.target}
    save_asset(args.out, look.tensors, "generator_difference", about, LICENCE)


if __name__ == "__main__":
    main()
