"""Runs a copy of scripts/ on a mock machine: nothing is downloaded, installed or compiled."""

import functools
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import zipfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
REPOSITORY = HERE.parent.parent
STAND_INS = "apt-get cmake ctest df dpkg-query getconf id python3 uname".split()
REAL_TOOLS = """awk bash cat chmod cp cut dirname du env flock grep ldd ln mkdir mv nproc od paste realpath rm sed sha256sum
                sort tail timeout touch tr unzip""".split()
WHEEL_FILES = {
    "torch": ["torch/lib/libtorch_cpu.so", "torch/lib/libtorch_cuda.so"],
    "nvidia-cuda-runtime": ["nvidia/cu13/lib/libcudart.so.13"],
    "nvidia-cuda-nvcc": ["nvidia/cu13/bin/nvcc"],
}


@functools.cache
def pinned_wheels() -> dict[str, str]:
    return dict(re.findall(r"^(\S+)==(\S+)", (REPOSITORY / "scripts/requirements.txt").read_text(), re.MULTILINE))


def dist_info(name: str) -> str:
    return f"{name.replace('-', '_')}-{pinned_wheels()[name]}.dist-info"


class MachineTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="oasis scripts ")  # with spaces, to test the quoting
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name).resolve()
        self.checkout = self.root / "checkout"
        self.deps = self.root / ".cache/oasis/deps"
        self.link = self.deps / "libtorch-2.11.0"
        self.log = self.root / "log"
        shutil.copytree(REPOSITORY / "scripts", self.checkout / "scripts")
        shutil.copy(REPOSITORY / "environment.yml", self.checkout)
        # The real machine's RAM and cgroups play no part.
        jobs = self.checkout / "scripts/lib/build_jobs"
        jobs.write_text(jobs.read_text().replace("=/proc ", f'="{self.root}/proc" ').replace("=/sys/fs/cgroup", f'="{self.root}/cgroup"'))

        (self.root / "bin").mkdir()
        for name in STAND_INS:
            (self.root / "bin" / name).symlink_to(HERE / "stand_in")
        for name in REAL_TOOLS:
            (self.root / "bin" / name).symlink_to(shutil.which(name) or self.fail(f"{name} is not installed"))

        (self.root / "wheels").mkdir()
        for name in pinned_wheels():
            with zipfile.ZipFile(self.root / "wheels" / dist_info(name).replace(".dist-info", "-py3-none-any.whl"), "w") as wheel:
                for file in [f"{dist_info(name)}/RECORD", *WHEEL_FILES.get(name, [])]:
                    wheel.writestr(file, "")

        self.environment = {
            "HOME": str(self.root),
            "PATH": str(self.root / "bin"),
            "FAKE_LOG": str(self.log),
            "FAKE_PYTHON": sys.executable,
            "FAKE_WHEELS": str(self.root / "wheels"),
        }

    def install(self, program: str) -> None:
        (self.root / "bin" / program).symlink_to(HERE / "stand_in")

    def install_driver(self, version: str, gpus: str = "8.6") -> None:
        (self.root / "bin/nvidia-smi").unlink(missing_ok=True)
        (self.root / "bin/nvidia-smi").symlink_to(HERE / "stand_in")
        self.environment.update(FAKE_DRIVER=version, FAKE_GPUS=gpus)

    def install_toolkit(self, release: str) -> str:
        root = self.root / f"cuda-{release}"
        (root / "bin").mkdir(parents=True)
        (root / "bin/nvcc").symlink_to(HERE / "stand_in")
        (root / "bin/release").write_text(release)
        return str(root)

    def compile(self, output: Path, source: str, *options: str) -> None:
        """Compiles C source text with the real compiler."""
        output.parent.mkdir(parents=True, exist_ok=True)
        command = [os.environ.get("CXX", "c++"), "-xc", "-", "-xnone", "-o", str(output), *options]
        subprocess.run(command, input=source, text=True, check=True)

    def cache_tree(self, kind: str, *wheels: str) -> None:
        """Leaves a LibTorch in the dependency cache, as an earlier scripts/setup would have."""
        tree = self.deps / f"libtorch-2.11.0-{kind}"
        (tree / "nvidia").mkdir(parents=True)
        for name in wheels:
            (tree / dist_info(name)).mkdir()
        (tree / "complete").touch()
        self.link.symlink_to(tree.name)

    def script(self, command: str, status: int = 0, **variables: str) -> "subprocess.CompletedProcess[str]":
        """Runs a script without a terminal. `calls` then lists what this run called."""
        self.log.write_text("")
        name, *arguments = command.split()
        result = subprocess.run(
            [str(self.checkout / "scripts" / name), *arguments],
            cwd=self.root,
            env={**self.environment, **variables},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=120,
        )
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result

    def calls(self, program: str) -> list[str]:
        return [line.partition(" ")[2] for line in self.log.read_text().splitlines() if line.startswith(program + " ")]

    def option(self, name: str, build: str = "build") -> str:
        cache = (self.checkout / build / "CMakeCache.txt").read_text()
        return re.findall(rf"^{name}:\w+=(.*)$", cache, re.MULTILINE)[0]
