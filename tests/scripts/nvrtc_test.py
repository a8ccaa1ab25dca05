"""With a newer CUDA toolkit than LibTorch's, the NVRTC that cuDNN loads still finds its builtins library.

Small libraries stand in for NVIDIA's, and search for each other as those do. No real CUDA has their version, so this
machine's own toolkit cannot satisfy the test.
"""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from machine import REPOSITORY

BUILTINS = "libnvrtc-builtins.so.13.98"
CXX = os.environ.get("CXX", "c++")
PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
project(probe CXX)
list(APPEND CMAKE_MODULE_PATH "{REPOSITORY}/cmake")
find_package(fmt REQUIRED)
find_package(Threads REQUIRED)
set(OASIS_WITH_CUDA ON)
set(documents doc)
foreach(unused oasis_short_spin oasis_flags CLI11::CLI11 nlohmann_json::nlohmann_json)
  add_library(${{unused}} INTERFACE IMPORTED)
endforeach()
include(LocateLibTorch)
include(LibTorch)
include(OasisTargets)
add_custom_target(oasis_programs)
oasis_program(oasis-probe DEPS oasis_torch)
include(InstallLibTorch)
"""
PROGRAM = """
#include <cstdio>
extern "C" const char* attention();
extern "C" const char* runtime();
int main() { std::printf("runtime: %s, builtins: %s", runtime(), attention()); }
"""


def run(*command: object) -> str:
    environment = {name: value for name, value in os.environ.items() if name != "LD_LIBRARY_PATH"}
    done = subprocess.run(list(map(str, command)), env=environment, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{command}: {done.stdout}{done.stderr}")
    return done.stdout


def write(path: Path, text: str = "") -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    return path


def library(path: Path, source: str = "", *options: object) -> Path:
    run(CXX, "-shared", "-fPIC", "-xc", write(path.with_name("source.c"), source), "-xnone", "-o", path, f"-Wl,-soname,{path.name}", *options)
    return path


def write_wheels(folder: Path) -> None:
    nvrtc = library(folder / "nvidia/cu13/lib/libnvrtc.so.13",
                    f'#include <dlfcn.h>\nconst char* compile() {{ return dlopen("{BUILTINS}", RTLD_NOW) ? "found" : dlerror(); }}', "-ldl")
    library(nvrtc.with_name(BUILTINS))
    library(nvrtc.with_name("libcudart.so.13"), 'const char* runtime() { return "wheel"; }')
    cudnn = library(folder / "nvidia/cudnn/lib/libcudnn.so.9", "const char* compile(); const char* plan() { return compile(); }",
                    nvrtc, "-Wl,--enable-new-dtags,-rpath,$ORIGIN:$ORIGIN/../../cu13/lib")
    library(folder / "torch/lib/libtorch_cuda.so", "const char* plan(); const char* attention() { return plan(); }", cudnn)
    for name in ("torch/lib/libtorch_cpu.so", "torch/lib/libc10.so", "torch/lib/libc10_cuda.so", "nvidia/nccl/lib/libnccl.so.2"):
        library(folder / name)
    write(folder / "nvidia/nccl/include/nccl.h")
    write(folder / "torch/include/torch/csrc/api/include/torch/torch.h")
    write(folder / "torch/version.py", "__version__, cuda = '2.11.0', '13.0'")


class NewerToolkit(unittest.TestCase):
    root: Path

    @classmethod
    def setUpClass(cls) -> None:
        root = cls.root = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        write_wheels(root / "wheels")
        library(root / "toolkit/lib64/libcudart.so.13", 'const char* runtime() { return "toolkit"; }')
        library(root / "toolkit/lib64/libnvrtc-builtins.so.13.99")
        write(root / "source/CMakeLists.txt", PROJECT)
        write(root / "source/oasis-probe.cpp", PROGRAM)
        (root / "source/third_party").symlink_to(REPOSITORY / "third_party")
        run("cmake", "-GNinja", "-S", root / "source", "-B", root / "build", f"-DOASIS_LIBTORCH_DIR={root}/wheels",
            f"-DOASIS_CUDA_ROOT={root}/toolkit")
        run("cmake", "--build", root / "build")

    def test_in_the_build_folder(self) -> None:
        self.assertEqual(run(self.root / "build/oasis-probe"), "runtime: toolkit, builtins: found")

    def test_in_an_installation(self) -> None:
        run("cmake", "--install", self.root / "build", "--prefix", self.root / "installed")
        self.assertEqual(run(self.root / "installed/bin/oasis-probe"), "runtime: toolkit, builtins: found")

    def test_with_the_launcher_that_pip_installs(self) -> None:
        packages = shutil.copytree(self.root / "wheels", self.root / "site-packages")
        shutil.copytree(REPOSITORY / "python/oasis_vsr_launcher", packages / "oasis_vsr_launcher")
        write(packages / "oasis_vsr/lib/build.json", '{"version": "1", "torch": "2.11.0", "cuda": true}')
        program = shutil.copy(self.root / "build/oasis-probe", write(packages / "oasis_vsr/bin/oasis-probe"))
        run("cmake", "-P", write(self.root / "strip.cmake", f'file(RPATH_REMOVE FILE "{program}")'))  # as PipInstall.cmake does
        script = write(packages / "oasis-probe", "import oasis_vsr_launcher\noasis_vsr_launcher.main()")
        self.assertEqual(run(sys.executable, "-SE", script), "runtime: wheel, builtins: found")
