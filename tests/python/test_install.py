"""Tests which torch versions pip keeps, the build records, and the import accepts. Nothing is compiled."""

import json
import runpy
import shutil
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest
import tomllib
import torch
from packaging.requirements import Requirement

from support import ROOT, run, write_program

NVIDIA = "2.11.0a0+eb65b36914.nv26.02"
NIGHTLY = "2.11.0.dev20260115+cu130"


@pytest.mark.parametrize("version", ["2.10.0", NIGHTLY, NVIDIA, "2.11.0+cpu", "2.11.1", "2.12.0a0+0123abc", "2.16.0"])
def test_pip_keeps_every_torch_that_the_build_accepts(version: str) -> None:
    (dependency,) = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["dependencies"]
    # pip accepts a prerelease if it is already installed.
    kept = Requirement(dependency).specifier.contains(version, prereleases=True)
    assert kept == (version != "2.10.0")


def configure_for(version: str, cuda: str | None = None) -> str:
    """Runs the CMake scripts of `pip install` for a stand-in torch, and returns the module that checks their record."""
    Path("torch").mkdir()
    Path("torch/__init__.py").write_text(
        f"from unittest.mock import Mock\n__version__ = {version!r}\n"
        f"version, distributed = Mock(cuda={cuda!r}), Mock()\n"
        "cuda = Mock(device_count=lambda: 0, nccl=Mock(version=lambda: (2, 99, 1)))\n"
    )
    Path("configure.cmake").write_text(
        f"""cmake_minimum_required(VERSION ${{CMAKE_VERSION}})
        set(ENV{{PYTHONPATH}} "{Path.cwd()}")
        set(ENV{{OASIS_WITH_CUDA}} {"ON" if cuda else "OFF"})
        set(Python_EXECUTABLE "{sys.executable}")
        set(pip_build ON)
        set(package "{Path.cwd()}")
        include("{ROOT}/python/PipBuild.cmake")
        include("{ROOT}/python/BuildJson.cmake")
        file(WRITE chosen "${{OASIS_CUDA_ROOT}};${{nccl_headers}};${{nccl_version}}")
        """
    )
    subprocess.run(["cmake", "-P", "configure.cmake"], check=True)
    return str(shutil.copy(ROOT / "python/oasis_vsr/_library.py", Path.cwd()))


@pytest.fixture
def load_library(monkeypatch: pytest.MonkeyPatch) -> Mock:
    stand_in = Mock()
    monkeypatch.setattr(torch.ops, "load_library", stand_in)
    return stand_in


@pytest.mark.parametrize(("built_for", "found"), [(NVIDIA, NVIDIA), (NIGHTLY, NIGHTLY), ("2.16.0+cpu", "2.16.0+cu132")])
def test_the_torch_of_the_build_is_accepted(
    built_for: str, found: str, load_library: Mock, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(torch, "__version__", found)
    runpy.run_path(configure_for(built_for))
    load_library.assert_called_once()


@pytest.mark.parametrize(
    ("built_for", "found"),
    [(NVIDIA, "2.11.0"), ("2.11.0", NVIDIA), (NVIDIA, "2.11.0a0+0123abc.nv26.03"), ("2.11.0+cpu", "2.11.1+cpu")],
)
def test_another_commit_of_torch_is_refused(
    built_for: str, found: str, load_library: Mock, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(torch, "__version__", found)
    with pytest.raises(ImportError, match="reinstall") as error:
        runpy.run_path(configure_for(built_for))
    assert f"built for torch {built_for}, but found {found}:" in str(error.value)
    load_library.assert_not_called()


@pytest.mark.parametrize(
    ("cuda", "nvcc", "reason"),
    [
        ("13.2", "echo release 13.0", None),
        ("12.8", "echo release 13.0", "need a torch for CUDA 13"),
        ("13.0", "echo release 12.8", "is not CUDA 13"),
        ("13.0", "echo release 13.0; echo unsupported GNU version >&2; exit 1", "unsupported GNU version"),
    ],
)
def test_what_does_not_fit_the_kernels_builds_without_them(
    cuda: str, nvcc: str, reason: str | None, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    write_program(Path("toolkit/bin/nvcc"), nvcc)
    write_program(Path("toolkit/lib64/libcudart.so.13"), "")
    monkeypatch.setenv("CUDA_HOME", str(Path("toolkit").absolute()))
    # Hides this machine's own toolkits.
    Path("sitecustomize.py").write_text(
        "import os\naccess = os.access\n"
        "os.access = lambda path, mode: access(path, mode) and ('nvcc' not in str(path) or os.getcwd() in str(path))\n"
    )
    configure_for("2.16.0", cuda)
    warnings = " ".join(capfd.readouterr().err.split())
    assert json.loads(Path("lib/build.json").read_text())["cuda"] == (reason is None)
    assert ("without its CUDA kernels" in warnings) == (reason is not None)
    obstacle = Path("lib/cuda_obstacle.txt").read_text()
    assert obstacle == "" if reason is None else reason in warnings and reason in obstacle


@pytest.mark.parametrize(("minor", "usable"), [(99, True), (9, False)])
def test_the_build_takes_nvidias_wheels_beside_torch(
    minor: int, usable: bool, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    nvidia = Path.cwd() / "nvidia"
    write_program(nvidia / "cu13/bin/nvcc", "echo release 13.2")
    write_program(nvidia / "cu13/lib/libcudart.so.13", "")
    write_program(nvidia / "nccl/include/nccl.h", f"#define NCCL_MAJOR 2\n#define NCCL_MINOR {minor}")
    monkeypatch.delenv("CUDA_HOME", raising=False)
    configure_for("2.16.0", "13.2")
    nccl = [f"{nvidia}/nccl/include", "299"] if usable else ["", "0"]
    assert Path("chosen").read_text().split(";") == [f"{nvidia}/cu13", *nccl]
    assert ("for one GPU only" in capfd.readouterr().err) != usable


def test_an_isolated_build_finds_the_torch_of_the_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    run(sys.executable, "-m", "venv", "--without-pip", "env")
    (packages,) = Path.cwd().glob("env/lib/*/site-packages")
    (packages / "torch.py").write_text("__version__ = '2.13.0'\nclass version: cuda = None")
    Path("sitecustomize.py").write_text("import sys\nsys.path = [p for p in sys.path if 'site-packages' not in p]")
    monkeypatch.setenv("PYTHONPATH", str(Path.cwd()))  # imitates pip's build isolation
    monkeypatch.setenv("OASIS_WITH_CUDA", "OFF")
    assert json.loads(run("env/bin/python", ROOT / "python/describe_torch.py", "c++"))["version"] == "2.13.0"
