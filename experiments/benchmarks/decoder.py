"""Run the phases on Stable Diffusion's decoder, and compare them with the solver of ``tempcons steady``.

    python -m experiments.benchmarks.decoder SOURCE EDIT [SETTING...]
    python -m experiments.benchmarks.decoder --memory

Eight frames of an edit are reduced to 128 x 96 px and encoded. Their decoded frames are the direct edit. This needs the
extra "diffusers", and downloads stabilityai/sd-vae-ft-mse (335 MB, MIT licence).
"""

import argparse
import time
from pathlib import Path

import cv2
import numpy as np
import pandas as pd
import torch
from torch import Tensor, nn

import tempcons
from experiments.paper.memory import without_numbers
from tempcons.base.frames import Frames, to_frames, to_images
from tempcons.base.settings.cli import report_errors
from tempcons.consistency.metrics.evaluate import Evaluator
from tempcons.consistency.solver.solve import steady_frames
from tempcons.consistency.solver.survey import survey_scene
from tempcons.consistency.solver.videos import Videos
from tempcons.errors import ConfigError
from tempcons.networks.flow import DISFlow, FarnebackFlow
from tempcons.networks.module_generator import ModuleGenerator
from tempcons.video.read import probe, read_pyav

MODEL = "stabilityai/sd-vae-ft-mse"
FRAMES = range(10, 18)
HEIGHT = 96
WIDTH = 128
LARGE_CODE = 4, 64, 64  # of an image of 512 px


def load_autoencoder() -> nn.Module:
    """Load Stable Diffusion's autoencoder; ConfigError without diffusers."""
    try:
        from diffusers import AutoencoderKL
    except ImportError as error:
        raise ConfigError("decoder", "diffusers isn't installed", 'pip install -e ".[diffusers]"') from error
    return AutoencoderKL.from_pretrained(MODEL, low_cpu_mem_usage=False)


def read_small(path: Path) -> np.ndarray:
    """Return the middle of a video's ``FRAMES`` as (T, HEIGHT, WIDTH, 3) uint8."""
    frames = np.stack(list(read_pyav(probe(path), FRAMES)))
    scale = min(frames.shape[1] / HEIGHT, frames.shape[2] / WIDTH)
    height = int(scale * HEIGHT)
    width = int(scale * WIDTH)
    top = (frames.shape[1] - height) // 2
    left = (frames.shape[2] - width) // 2
    parts = frames[:, top : top + height, left : left + width]
    return np.stack([cv2.resize(part, (WIDTH, HEIGHT), interpolation=cv2.INTER_AREA) for part in parts])


@torch.no_grad()
def decode(decoder: nn.Module, latents: Tensor) -> np.ndarray:
    """Return the frames (T, H, W, 3) uint8 of latents (T, 4, h, w)."""
    return to_frames(torch.cat([decoder(latent) for latent in latents.split(1)]))


def steadied_videos(source: np.ndarray, edit: np.ndarray, settings: list[str]) -> tuple[dict, dict[str, float]]:
    """Return the videos (T, H, W, 3) uint8 by name, and the processor seconds that the two methods took."""
    vae = load_autoencoder()
    decoder = nn.Sequential(vae.post_quant_conv, vae.decoder)  # type: ignore[arg-type]
    with torch.no_grad():
        latents = vae.encode(to_images(edit)).latent_dist.mode()  # type: ignore[operator]
    direct = decode(decoder, latents)
    started = time.process_time()
    videos = Videos.of(direct, source)
    steady = np.stack(list(steady_frames(videos, [survey_scene(videos, range(len(direct)))]))).round().astype(np.uint8)
    solved = time.process_time()
    result = tempcons.make_consistent(decoder, latents, *settings, source=to_images(source))
    seconds = {"steady": solved - started, "motion step": time.process_time() - solved}
    stages = {
        "phase 1": decode(decoder, result.codes),
        "phase 2": to_frames(result.frames),
        "motion step": to_frames(result.moved_frames),
    }
    return {"direct": direct, "source": source, "steady": steady, **stages}, seconds


def score(videos: dict[str, np.ndarray]) -> pd.DataFrame:
    """Return each video's metrics as fractions of those of the video "direct"."""
    evaluator = Evaluator(Frames(videos["direct"]), [DISFlow(), FarnebackFlow()], None, 0)
    rows = {}
    for name, video in videos.items():
        summary = evaluator.measure(Frames(video), name).summary
        errors = {"e_warp": summary["e_warp"], "e_warp_2": summary["second_flow"][FarnebackFlow.name]["e_warp"]}
        rows[name] = errors | {"sharpness": summary["sharpness_abs"], "motion": summary["motion_px"]}
    table = pd.DataFrame(rows).T
    return table / table.loc["direct"]


def activation_gigabytes(checkpointing: bool) -> float:
    """Count the memory that rendering a pair at 512 px and its gradients take, on tensors without data."""
    vae = load_autoencoder()
    generator = ModuleGenerator(nn.Sequential(vae.post_quant_conv, vae.decoder), torch.zeros(LARGE_CODE))  # type: ignore[arg-type]
    generator.unfreeze()
    generator.checkpointing = checkpointing
    with without_numbers() as memory:
        torch.autograd.grad(generator.synthesis(torch.zeros(2, *LARGE_CODE)).sum(), list(generator.parameters()))
    return memory.peak / 1e9


def main() -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("source", type=Path, nargs="?")
    parser.add_argument("edit", type=Path, nargs="?")
    parser.add_argument("settings", nargs="*", help="of make_consistent")
    parser.add_argument("--memory", action="store_true", help="count what trainer.checkpointing saves at 512 px")
    parser.add_argument("--csv", type=Path, help="write the table here, and a picture of all frames next to it")
    arguments = parser.parse_intermixed_args()
    if arguments.memory:
        for checkpointing in (False, True):
            print(f"trainer.checkpointing={checkpointing}: {activation_gigabytes(checkpointing):.1f} GB")
        return
    if arguments.edit is None:
        parser.error("give SOURCE and EDIT, or --memory")
    videos, seconds = steadied_videos(read_small(arguments.source), read_small(arguments.edit), arguments.settings)
    table = score(videos).assign(seconds=pd.Series(seconds))
    print(table.round(2).to_string())
    if arguments.csv:
        table.to_csv(arguments.csv)
        picture = np.vstack([np.hstack(list(video)) for video in videos.values()])
        cv2.imwrite(str(arguments.csv.with_suffix(".png")), picture[..., ::-1])


if __name__ == "__main__":
    with report_errors():
        main()
