"""Prints, as JSON, what PipBuild.cmake needs to build for this environment's torch, or exits with what is missing."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

try:
    import torch
except ImportError as error:
    sys.exit(
        f"oasis-vsr is compiled against your torch, which cannot be imported ({error}). "
        "Run pip install 'torch==2.11.*' scikit-build-core, then install oasis-vsr with --no-build-isolation."
    )


def wants_cuda() -> bool:
    """OASIS_WITH_CUDA if it is set; otherwise whether there is a GPU, or one was named."""
    choice = os.environ.get("OASIS_WITH_CUDA", "").upper()
    if not choice:
        return torch.cuda.is_available() or bool(os.environ.get("OASIS_CUDA_ARCHITECTURES"))
    if choice not in ("ON", "OFF", "1", "0"):
        sys.exit(f"OASIS_WITH_CUDA is '{choice}'; set it to ON or OFF.")
    return choice in ("ON", "1")


def find_toolkit() -> str:
    """The first CUDA 13 toolkit among the user's, the system's and that of scripts/setup."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    deps = Path(os.environ.get("OASIS_DEPS_DIR") or cache / "oasis/deps")
    roots = [Path("/usr/local/cuda"), deps / "libtorch-2.11.0/nvidia/cu13"]
    if on_path := shutil.which("nvcc"):
        roots.insert(0, Path(on_path).resolve().parents[1])
    if named := os.environ.get("CUDA_HOME"):
        roots.insert(0, Path(named))
    for root in roots:
        nvcc = root / "bin/nvcc"
        if nvcc.exists() and "release 13." in subprocess.check_output([nvcc, "--version"], text=True):
            return str(root)
    sys.exit(
        "The CUDA kernels of oasis-vsr need a CUDA 13 toolkit. Set CUDA_HOME to one, or download one with "
        "OASIS_WITH_CUDA=ON scripts/setup --no-build, or build for the CPU with OASIS_WITH_CUDA=OFF."
    )


def architectures() -> str:
    """Those named, else those of this machine's GPUs; empty stands for all that OASIS supports."""
    capabilities = [torch.cuda.get_device_capability(index) for index in range(torch.cuda.device_count())]
    # Turing's kernels are part of every build, and GPUs newer than nvcc run the PTX of its last target.
    found = {str(min(max(10 * major + minor, 80), 121)) for major, minor in capabilities}
    return os.environ.get("OASIS_CUDA_ARCHITECTURES") or ";".join(sorted(found))


def main() -> None:
    """Checks the version first: other versions may lack what the rest asks of torch."""
    if not torch.__version__.startswith("2.11."):
        sys.exit(f"oasis-vsr needs torch 2.11, but found {torch.__version__}. Run pip install 'torch==2.11.*'.")
    with_cuda = wants_cuda()
    if with_cuda and not (torch.version.cuda or "").startswith("13."):
        sys.exit(
            f"The CUDA kernels of oasis-vsr need a torch for CUDA 13, but found {torch.__version__}. "
            "Install PyPI's torch 2.11, or build for the CPU with OASIS_WITH_CUDA=OFF."
        )
    settings = {
        "version": str(torch.__version__),
        "folder": str(Path(torch.__file__).parents[1]),
        "with_cuda": with_cuda,
        "toolkit": find_toolkit() if with_cuda else "",
        "architectures": architectures() if with_cuda else "",
    }
    print(json.dumps(settings))


if __name__ == "__main__":
    main()
