"""Checks whether PyTorch can use this machine's GPU; ``torch.cuda`` also counts GPUs that it doesn't support."""

import re
import warnings

import torch


def gpu_problem() -> str | None:
    """Return the reason why the first GPU can't be used, or None if it can."""
    with warnings.catch_warnings():  # PyTorch warns of the same problems at length
        warnings.simplefilter("ignore")
        if not torch.cuda.is_available():
            if torch.cuda.device_count():
                return f"the GPU's driver can't run CUDA {torch.version.cuda}; a newer one may"
            return f"PyTorch {torch.__version__} finds none (check nvidia-smi)"
        card = torch.cuda.get_device_properties(0)
    archs = torch.cuda.get_arch_list()
    if torch.version.cuda is None or not archs or any(supports_arch(arch, card.major, card.minor) for arch in archs):
        return None
    return f"PyTorch {torch.__version__} has no code for {card.name} (sm_{card.major}{card.minor})"


def supports_arch(arch: str, major: int, minor: int) -> bool:
    """Return whether compute capability MAJOR.MINOR runs ``arch``: "sm_86" (one generation) or "compute_86" (PTX)."""
    version = int(re.sub(r"\D", "", arch))
    return version <= 10 * major + minor and (arch.startswith("compute") or version // 10 == major)


def describe_gpus() -> list[str]:
    """Return lines for a bug report: PyTorch's CUDA build, and each GPU or the reason why none is usable."""
    build = f"CUDA {torch.version.cuda}" if torch.version.cuda else "no CUDA in this PyTorch"
    if problem := gpu_problem():
        return [f"GPU: {problem}; {build}"]
    cards = map(torch.cuda.get_device_properties, range(torch.cuda.device_count()))
    return [
        f"GPU {index}: {card.name}, sm_{card.major}{card.minor}, {card.total_memory / 2**30:.0f} GB; {build}"
        for index, card in enumerate(cards)
    ]
