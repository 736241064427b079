"""Starts the run that Hydra has composed, alone or as a job of a sweep."""

from pathlib import Path

from hydra.core.hydra_config import HydraConfig
from omegaconf import DictConfig

from tempcons.base.settings.origin import Origin
from tempcons.base.settings.recipes import plain_values
from tempcons.run.record import recorded


def run(config: DictConfig, folder: Path) -> dict[str, float]:
    """Check the configuration and that the clip exists, then run the pipeline; with ``codes``, only the phases."""
    origin = Origin.of_job(HydraConfig.get())
    if config.get("codes") is not None:
        from tempcons.run.own_codes import run_on_codes

        with recorded(folder, plain_values(config, throw_on_missing=False), origin):
            return run_on_codes(config, folder, origin)
    # Imported here so that invalid settings are reported before the pipeline loads, which takes seconds.
    from tempcons.run.config import parse
    from tempcons.video.clip import DEMO, find_source

    settings = parse(config, origin)
    if settings.clip.path != DEMO:  # the demo clip may have to be downloaded first
        find_source(settings.clip)
    from tempcons.run import pipeline

    with recorded(folder, settings.composed, origin):
        return pipeline.run_pipeline(settings, folder)
