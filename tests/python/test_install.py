"""Which versions of torch pip keeps, the build records and the import accepts. Nothing is compiled."""

import runpy
import shutil
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest
import tomllib
import torch
from packaging.requirements import Requirement

from support import ROOT, run

NVIDIA = "2.11.0a0+eb65b36914.nv26.02"
NIGHTLY = "2.11.0.dev20260115+cu130"


@pytest.mark.parametrize("version", ["2.10.0", NIGHTLY, NVIDIA, "2.11.0+cpu", "2.11.1", "2.12.0a0+0123abc", "2.12.0"])
def test_pip_keeps_every_torch_that_the_build_accepts(version: str) -> None:
    (dependency,) = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["dependencies"]
    kept = Requirement(dependency).specifier.contains(version, prereleases=True)  # as pip asks of what is installed
    assert kept == version.startswith("2.11.")


def configure_for(version: str) -> str:
    """Runs the CMake scripts of `pip install` for a stand-in torch, and returns the module that checks their record."""
    Path("torch.py").write_text(f"__version__ = {version!r}\n")
    Path("configure.cmake").write_text(
        f"""cmake_minimum_required(VERSION ${{CMAKE_VERSION}})
        set(ENV{{PYTHONPATH}} "{Path.cwd()}")
        set(ENV{{OASIS_WITH_CUDA}} OFF)
        set(Python_EXECUTABLE "{sys.executable}")
        set(pip_build ON)
        set(package "{Path.cwd()}")
        include("{ROOT}/python/PipBuild.cmake")
        include("{ROOT}/python/BuildJson.cmake")
        """
    )
    run("cmake", "-P", "configure.cmake")
    return str(shutil.copy(ROOT / "python/oasis_vsr/_library.py", Path.cwd()))


@pytest.fixture
def load_library(monkeypatch: pytest.MonkeyPatch) -> Mock:
    stand_in = Mock()
    monkeypatch.setattr(torch.ops, "load_library", stand_in)
    return stand_in


@pytest.mark.parametrize(("built_for", "found"), [(NVIDIA, NVIDIA), (NIGHTLY, NIGHTLY), ("2.11.0+cpu", "2.11.0+cu130")])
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
