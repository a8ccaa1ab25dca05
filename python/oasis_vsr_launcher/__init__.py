"""Starts the C++ programs that pip installed, on this environment's torch.

This is a separate package because importing `oasis_vsr` imports torch, which takes seconds.
"""

import json
import os
import re
import runpy
import signal
import sys
from importlib.util import find_spec
from pathlib import Path

REINSTALL = (
    "reinstall oasis-vsr from its checkout, URL or archive with "
    "pip install --no-build-isolation --no-cache-dir --force-reinstall --no-deps SOURCE"
)


def _abi(version: str) -> str:
    """Returns the part of a torch version that identifies its ABI.

    The variants of a release (+cpu, +cu130) share an ABI. In 2.11.0a0+eb65b36914, the suffix names the commit.
    """
    public = version.partition("+")[0]
    return public if re.fullmatch(r"[\d.]+(post\d+)?", public) else str(version)


def check_build(package: Path, torch_version: str, cuda_version: str | None) -> str:
    """Returns the version of OASIS in the folder `package`.

    LibTorch has no stable ABI, so this raises ImportError for a torch other than the one of the build.
    """
    try:
        build = json.loads((package / "lib/build.json").read_text())
    except FileNotFoundError:
        raise ImportError(f"{package} holds only the sources of oasis-vsr: install it with pip") from None
    same_cuda = not build["cuda"] or (cuda_version or "").startswith("13.")
    if _abi(torch_version) != _abi(build["torch"]) or not same_cuda:
        built_for = build["torch"] + (" with CUDA 13" if build["cuda"] else "")
        raise ImportError(f"oasis-vsr was built for torch {built_for}, but found {torch_version}: {REINSTALL}")
    return str(build["version"])


def _package_folders(name: str) -> list[Path]:
    """Finds a package without importing it. A namespace package may have several folders."""
    spec = find_spec(name)
    return [Path(folder) for folder in (spec and spec.submodule_search_locations) or []]


def _library_folders(package: Path) -> list[Path]:
    """Returns the folders of LibTorch and of NVIDIA's wheels, after checking that torch fits the build."""
    torch = next((folder for folder in _package_folders("torch") if (folder / "version.py").exists()), None)
    if torch is None:
        raise ImportError(f"{sys.executable} has no torch: install it, and {REINSTALL}")
    version = runpy.run_path(str(torch / "version.py"))
    check_build(package, version["__version__"], version["cuda"])
    libtorch = (torch / "lib/libc10.so").resolve().parent  # conda-forge's torch/lib holds only links
    return [libtorch, *(lib for nvidia in _package_folders("nvidia") for lib in sorted(nvidia.glob("*/lib")))]


def main() -> None:
    """Replaces this process with the program that has the name of the calling script."""
    # Undo Python's own signal settings, since a program inherits the signals that are ignored.
    if signal.getsignal(signal.SIGINT) is signal.default_int_handler:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    # Python also sets LC_CTYPE in the C locale.
    if b"\0LC_CTYPE=" not in b"\0" + Path("/proc/self/environ").read_bytes():
        os.environ.pop("LC_CTYPE", None)

    package = Path(__file__).parents[1] / "oasis_vsr"
    program = package / "bin" / Path(sys.argv[0]).resolve().name
    try:
        # The programs run this Python for iqa: metrics and for downloads from PyPI.
        os.environ["OASIS_LAUNCHER_PYTHON"] = sys.executable
        libraries = [*map(str, _library_folders(package)), os.environ.get("LD_LIBRARY_PATH")]
        os.environ["LD_LIBRARY_PATH"] = os.pathsep.join(filter(None, libraries))
        os.execv(program, sys.argv)
    except ImportError as error:
        sys.exit(f"error: {error}")
    except OSError as error:
        sys.exit(f"error: cannot start {program} ({error.strerror}): {REINSTALL}")
