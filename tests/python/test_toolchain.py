"""Which compiler a pip build takes, and what it says if the compiler or a library is missing."""

import json
import platform
import runpy
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest

from support import ROOT, run, write_program

SCRIPT = str(ROOT / "python/describe_toolchain.py")


@pytest.fixture
def conda(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An empty conda environment that is not active, on a machine without a compiler."""
    (tmp_path / "conda-meta").mkdir()
    monkeypatch.setenv("CXX", sysconfig.get_config_var("CXX"))  # as scikit-build-core does
    monkeypatch.setattr(sys, "base_prefix", str(tmp_path))
    monkeypatch.setenv("PATH", str(tmp_path / "system"))
    return tmp_path


def test_cxx_goes_before_the_compiler_of_conda_and_that_before_the_systems(
    conda: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    find_compiler = runpy.run_path(SCRIPT)["find_compiler"]
    for name in ("system/g++", f"bin/{platform.machine()}-conda-linux-gnu-g++"):
        compiler = write_program(conda / name, "")
        assert find_compiler() == [str(compiler)]
    monkeypatch.setenv("CXX", "own++ -m64")
    with pytest.raises(SystemExit, match="CXX is 'own"):
        find_compiler()
    compiler = write_program(conda / "system/own++", "")
    assert find_compiler() == [str(compiler), "-m64"]


@pytest.mark.parametrize(("machine", "subdir"), [("x86_64", "linux-64"), ("aarch64", "linux-aarch64")])
def test_a_missing_compiler_gets_a_command_that_keeps_python_and_torch(
    machine: str, subdir: str, conda: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(platform, "machine", lambda: machine)
    (conda / "conda-meta/pytorch-2.14.1-cpu_mkl_0.json").touch()
    with pytest.raises(SystemExit, match=r"needs a C\+\+ compiler") as error:
        runpy.run_path(SCRIPT, run_name="__main__")
    start, _, packages = str(error.value).splitlines()[-1].partition(" --override-channels ")
    assert start == f"  conda install -p {conda}"
    assert f"gxx_{subdir}" in packages
    assert "pytorch=2.14.1=cpu_mkl_0" in packages
    assert "python" not in packages


def test_missing_libraries_end_the_configuration_with_one_command(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("OASIS_WITH_CUDA", "OFF")
    hidden = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in ("spdlog", "PNG")]
    command = ["cmake", "-GNinja", f"-S{ROOT}", "-Bbuild", "-DSKBUILD=2", f"-DPython_EXECUTABLE={sys.executable}"]
    result = subprocess.run([*command, *hidden], capture_output=True, text=True)
    assert result.returncode != 0
    assert "Missing libraries: spdlog, PNG." in result.stderr
    install = json.loads(run(sys.executable, SCRIPT))["install"]
    assert "spdlog" in install
    assert install in result.stderr
