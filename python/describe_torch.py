"""Prints, as JSON, what PipBuild.cmake needs to build for the user's torch. The arguments are the C++ compiler."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

try:
    import torch
except ImportError as error:
    if not sys.flags.ignore_environment:  # pip's isolated build hides the user's packages through PYTHONPATH
        os.execv(sys.executable, [sys.executable, "-E", *sys.argv])
    sys.exit(
        f"oasis-vsr is compiled against your torch, which {sys.executable} cannot import ({error}). Install torch "
        "first. If you have it, install scikit-build-core beside it, and oasis-vsr with --no-build-isolation."
    )

NVIDIA_WHEELS = Path(torch.__file__).parents[1] / "nvidia"
# CUDA 13.0's extra "nvcc" does not pin the versions of crt and nvvm.
INSTALL_NVCC = "pip install 'cuda-toolkit[nvcc,crt,nvvm,cccl]'"


class NoKernelsError(Exception):
    """Why the CUDA kernels cannot be built, and what would help."""


def wants_cuda() -> bool:
    """Returns OASIS_WITH_CUDA if it is set; otherwise whether there is a GPU or OASIS_CUDA_ARCHITECTURES is set."""
    choice = os.environ.get("OASIS_WITH_CUDA", "").upper()
    if not choice:
        return torch.cuda.is_available() or bool(os.environ.get("OASIS_CUDA_ARCHITECTURES"))
    if choice not in ("ON", "OFF", "1", "0"):
        sys.exit(f"OASIS_WITH_CUDA is '{choice}'; set it to ON or OFF.")
    return choice in ("ON", "1")


def gpu_problem() -> str:
    """Returns why this machine's NVIDIA driver or GPU cannot run CUDA 13; empty if it can, or if none is wanted."""
    if os.environ.get("OASIS_WITH_CUDA", "").upper() in ("OFF", "0"):
        return ""
    probe = '. "$0" && probe_gpus && if [ "$gpu_state" = unusable ]; then echo "$gpu_problem"; fi'
    library = Path(__file__).resolve().parents[1] / "scripts/lib/gpu.sh"
    return subprocess.check_output(["bash", "-c", probe, library], text=True).strip()


def torch_advice() -> str:
    """Returns what to do about an unsuitable torch. An upgrade in place can break its GPU support and torchvision."""
    setup = "scripts/setup builds the programs without your torch."
    if problem := gpu_problem():
        return f"Keep this torch, because one for CUDA 13 could not use your GPU: {problem} {setup}"
    return f"{setup} For the Python package, install a current torch in a new virtual environment."


def toolkit_problem(root: Path, compiler: Path) -> str | None:
    """Returns why the CUDA toolkit at `root` cannot compile the kernels, or None if it can."""
    nvcc = root / "bin/nvcc"
    if "release 13." not in subprocess.run([nvcc, "--version"], capture_output=True, text=True).stdout:
        return f"{root} is not CUDA 13."
    if not any((root / folder / "libcudart.so.13").exists() for folder in ("lib64", "lib")):
        return f"{root} has no libcudart.so.13."
    host = [f"-ccbin={compiler}"] if (compiler.parent.parent / "conda-meta").is_dir() else []  # as Conda.cmake does
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "trial.cu").write_text("#include <cuda_bf16.h>\n__global__ void trial() {}\n")
        trial = subprocess.run([nvcc, *host, "-c", "trial.cu"], cwd=folder, capture_output=True, text=True)
    return f"{nvcc} fails here: {trial.stderr.strip()[:500]}" if trial.returncode else None


def find_toolkit(compiler: Path) -> str:
    """Returns the first usable CUDA toolkit among CUDA_HOME, NVIDIA's wheels, the system's, and scripts/setup's."""
    if not (torch.version.cuda or "").startswith("13."):
        raise NoKernelsError(
            f"The kernels need a torch for CUDA 13, but this is {torch.__version__}. {torch_advice()} "
            f"The kernels also need nvcc: {INSTALL_NVCC}."
        )
    if not wants_cuda():
        raise NoKernelsError(
            gpu_problem()
            or f"The build saw no GPU, or OASIS_WITH_CUDA was OFF. If you have no nvcc, run {INSTALL_NVCC}."
        )
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    deps = Path(os.environ.get("OASIS_DEPS_DIR") or cache / "oasis/deps")
    roots = [Path("/usr/local/cuda"), deps / "libtorch-2.11.0/nvidia/cu13"]
    if on_path := shutil.which("nvcc"):
        roots.insert(0, Path(on_path).resolve().parents[1])
    roots.insert(0, NVIDIA_WHEELS / "cu13")
    if named := os.environ.get("CUDA_HOME"):
        roots.insert(0, Path(named))
    problems = []
    for root in dict.fromkeys(root.resolve() for root in roots if os.access(root / "bin/nvcc", os.X_OK)):
        problem = toolkit_problem(root, compiler)
        if problem is None:
            return str(root)
        problems.append(problem)
    remedy = f"The kernels need a CUDA 13 toolkit: run {INSTALL_NVCC}, or set CUDA_HOME to one."
    raise NoKernelsError(" ".join([*problems, remedy]).replace("\n", " "))


def find_nccl(toolkit: str) -> tuple[str, int]:
    """Returns the folder with the nccl.h that torch was compiled for, and 100 * major + minor; or ("", 0)."""
    if toolkit and torch.distributed.is_available() and torch.distributed.is_nccl_available():
        major, minor = torch.cuda.nccl.version()[:2]  # type: ignore[no-untyped-call]
        for root in (NVIDIA_WHEELS / "nccl", libtorch_folder(), Path(toolkit), Path("/usr")):
            header = root / "include/nccl.h"
            if header.exists() and re.search(rf"NCCL_MAJOR {major}\s+#define NCCL_MINOR {minor}\s", header.read_text()):
                return str(header.parent), 100 * major + minor
    return "", 0


def architectures() -> str:
    """Returns OASIS_CUDA_ARCHITECTURES, else the architectures of this machine's GPUs; empty means all supported."""
    capabilities = [torch.cuda.get_device_capability(index) for index in range(torch.cuda.device_count())]
    # Turing's kernels are part of every build, and GPUs newer than nvcc run the PTX of its last target.
    found = {str(min(max(10 * major + minor, 80), 121)) for major, minor in capabilities}
    return os.environ.get("OASIS_CUDA_ARCHITECTURES") or ";".join(sorted(found))


def libtorch_folder() -> Path:
    """Returns the folder with LibTorch's include/ and lib/: the wheel's folder, or conda-forge's environment."""
    package = Path(torch.__file__).parent
    return package if (package / "include/ATen").is_dir() else (package / "lib/libc10.so").resolve().parents[1]


def main() -> None:
    """Prints the settings. The version is checked first, because an older torch may lack the APIs used later."""
    if [int(number) for number in re.findall(r"\d+", torch.__version__)[:2]] < [2, 11]:
        sys.exit(f"oasis-vsr needs torch 2.11 or newer, but found {torch.__version__}. {torch_advice()}")
    toolkit = obstacle = ""
    try:
        toolkit = find_toolkit(Path(sys.argv[1]))
    except NoKernelsError as error:
        obstacle = str(error)
    nccl_headers, nccl_version = find_nccl(toolkit)
    settings = {
        "version": str(torch.__version__),
        "folder": str(libtorch_folder()),
        "with_cuda": bool(toolkit),
        "toolkit": toolkit,
        "architectures": architectures() if toolkit else "",
        "obstacle": obstacle,
        "wants_cuda": wants_cuda() or bool(gpu_problem()),
        "nccl_headers": nccl_headers,
        "nccl_version": nccl_version,
    }
    print(json.dumps(settings))


if __name__ == "__main__":
    main()
