"""Finds what only some steps need, such as Python packages. A skipped step names what is missing."""

import shutil
import subprocess
import sys
from pathlib import Path

from .machine import Gpu

MEDIA = "programs with FFmpeg, which --pack omits"
SANITIZER = "compute-sanitizer"
OWN_VRAM = "a GPU that does not share the host's RAM"
PACKAGE = "the build's Python package, and torch and pytest in python3"
TORCH = "torch in python3"
DIFFUSERS = "torch and diffusers in python3"
TORCHVISION = "torch, torchvision and diffusers in python3"
ALL_PEERS = "torch, torchvision, diffusers, PyYAML, accelerate and OpenCV in python3"
MODULES = {PACKAGE: "torch pytest", TORCH: "torch", DIFFUSERS: "torch diffusers", TORCHVISION: "torch torchvision diffusers",
           ALL_PEERS: "torch torchvision diffusers yaml accelerate cv2"}


def find_tools(programs: Path, packed: bool, gpus: tuple[Gpu, ...]) -> frozenset[str]:
    # This process ignores site-packages and PYTHONPATH, but the steps do not.
    probe = "import importlib.util, sys; print(*filter(importlib.util.find_spec, sys.argv[1:]))"
    modules = subprocess.run([sys.executable, "-c", probe, *" ".join(MODULES.values()).split()], capture_output=True, text=True,
                             check=False).stdout.split()
    found = {tool: set(names.split()) <= set(modules) for tool, names in MODULES.items()}
    found[PACKAGE] &= any(programs.resolve().parent.glob("python/oasis_vsr/lib/*.so"))
    found |= {MEDIA: not packed, SANITIZER: bool(shutil.which(SANITIZER)), OWN_VRAM: bool(gpus and gpus[0].vram)}
    return frozenset(tool for tool in found if found[tool])
