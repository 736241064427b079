"""Whether PyTorch can compute on this machine's GPU: ``torch.cuda`` also counts unsupported ones."""

import re
import warnings

import torch


def gpu_problem() -> str | None:
    """Why nothing can be computed on the first GPU; None where it can."""
    with warnings.catch_warnings():  # PyTorch says the same over many lines
        warnings.simplefilter("ignore")
        if not torch.cuda.is_available():
            if torch.cuda.device_count():
                return f"the GPU's driver can't run CUDA {torch.version.cuda}; a newer one may"
            return f"PyTorch {torch.__version__} finds none (does nvidia-smi?)"
        card = torch.cuda.get_device_properties(0)
    codes = torch.cuda.get_arch_list()
    if torch.version.cuda is None or not codes or any(runs_on(code, card.major, card.minor) for code in codes):
        return None
    return f"PyTorch {torch.__version__} has no code for {card.name} (sm_{card.major}{card.minor})"


def runs_on(code: str, major: int, minor: int) -> bool:
    """Whether a card of compute capability MAJOR.MINOR runs "sm_86", made for one generation, or "compute_86"."""
    version = int(re.sub(r"\D", "", code))
    return version <= 10 * major + minor and (code.startswith("compute") or version // 10 == major)


def describe_gpus() -> list[str]:
    """Lines for a bug report: PyTorch's CUDA build, and each GPU or why there is none."""
    build = f"CUDA {torch.version.cuda}" if torch.version.cuda else "no CUDA in this PyTorch"
    if problem := gpu_problem():
        return [f"GPU: {problem}; {build}"]
    cards = map(torch.cuda.get_device_properties, range(torch.cuda.device_count()))
    return [
        f"GPU {index}: {card.name}, sm_{card.major}{card.minor}, {card.total_memory / 2**30:.0f} GB; {build}"
        for index, card in enumerate(cards)
    ]
