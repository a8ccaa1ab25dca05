"""A very small training run for the launchers to start, and ways to watch it."""

import os
import re
import resource
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
PROGRAMS = Path(os.environ["OASIS_BIN_DIR"])
PATIENCE_SECONDS = 240
ENDLESS = 1_000_000
GAN_SCRIPT = ROOT / "examples/python/discriminator.py"
GAN_OPTIONS = ("--device", "cpu", "--set", "custom.width=2")
TRAIN = ("--config", "config.yaml", "--threads", "1")
# The learning rate is constant, so a run's weights do not depend on when train.steps was set.
CONFIG = """
output: run
start: start
head_map: all_global
precision: fp32
train: {parts: all, steps: %d, save_every: 2, keep_last: 2, rank_timeout_seconds: 600}
batch: {global: 2, micro: 1}
data: {train: clip.mkv, frames: 5, width: 64, height: 64, threads: 1}
degradation: bicubic
loss: {latent: off, pixel: charbonnier, lpips: off, warp: off, flow: off}
optimizer: {lr: 1.0e-3, warmup: 2, schedule: constant, ema: 0.9}
"""


class TrainingTest(unittest.TestCase):
    inputs: str

    @classmethod
    def setUpClass(cls) -> None:
        cls.inputs = cls.enterClassContext(tempfile.TemporaryDirectory())
        subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-f", "lavfi", "-i", "testsrc2=size=96x96", "-frames:v", "12",
                        "-c:v", "ffv1", "clip.mkv"], cwd=cls.inputs, check=True)
        subprocess.run([PROGRAMS / "oasis-convert", "init", "--size", "nano", "--layers", "1", "start"], cwd=cls.inputs,
                       check=True)

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        self.addCleanup(self.signal_ranks, signal.SIGKILL)
        shutil.copytree(self.inputs, self.folder, dirs_exist_ok=True)
        self.set_steps(ENDLESS)

    def call(self, *command: str | Path) -> str:
        finished = subprocess.run(command, cwd=self.folder, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                  timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual(finished.returncode, 0, f"{command}\n{finished.stdout}{finished.stderr}")
        return finished.stdout.strip()

    def set_steps(self, steps: int) -> None:
        """Takes effect when the ranks next start."""
        (self.folder / "config.yaml").write_text(CONFIG % steps)

    def output(self) -> str:
        return "".join(log.read_text() for log in sorted(self.folder.glob("*.log")))

    def wait_until(self, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not condition():
            if time.monotonic() > deadline:
                self.fail(f"timed out; the output was:\n{self.output()}")
            time.sleep(0.1)

    def saved_step(self) -> int:
        names = [path.name.removeprefix("step-") for path in self.folder.glob("run/checkpoints/step-*")]
        return max((int(name) for name in names if name.isdigit()), default=0)

    def shards(self) -> int:
        """The number of ranks that wrote the newest checkpoint."""
        return len(list(self.folder.glob(f"run/checkpoints/step-{self.saved_step():08}/optimizer-*")))

    def ranks(self) -> list[int]:
        """The processes of oasis-train that run in this test's folder."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):  # the process has ended
                if (process / "exe").samefile(PROGRAMS / "oasis-train") and (process / "cwd").samefile(self.folder):
                    found.append(int(process.name))
        return found

    def signal_ranks(self, number: int) -> None:
        for rank in self.ranks():
            with suppress(ProcessLookupError):
                os.kill(rank, number)

    def assert_weights_of_an_uninterrupted_run(self, *program: str | Path) -> None:
        program = program or (PROGRAMS / "oasis-train", "--device", "cpu")
        self.call(*program, *TRAIN, "--processes", "2", "--out", "uninterrupted")
        files = list(self.folder.glob("uninterrupted/model/*.safetensors"))
        self.assertIn("dit.safetensors", [file.name for file in files])
        for file in files:
            self.assertTrue(file.read_bytes() == (self.folder / "run/model" / file.name).read_bytes(), file.name)


class BatchScriptTest(TrainingTest):
    """Has the programs where the Slurm scripts look for them: in build/bin and on the PATH."""

    def setUp(self) -> None:
        super().setUp()
        self.programs = self.folder / "build/bin"
        self.programs.mkdir(parents=True)
        for name in ("oasis-train", "oasis-infer"):
            (self.programs / name).symlink_to(PROGRAMS / name)
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{self.programs}:{os.environ['PATH']}", OASIS_HOME=""))

    def write_program(self, program: str, commands: str) -> None:
        path = self.programs / program
        path.unlink(missing_ok=True)
        path.write_text(f"#!/bin/bash\n{commands}\n")
        path.chmod(0o755)

    def put_before(self, program: str, commands: str) -> None:
        """Every task runs these shell commands before the program."""
        self.write_program(program, f'{commands}\nexec "{PROGRAMS / program}" "$@"')

    def limit_file_size(self, size: int) -> None:
        for rank in self.ranks():
            resource.prlimit(rank, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))


def is_in_mask(process: int, mask: str, number: int) -> bool:
    """Whether a signal is in one of the masks of /proc/PID/status."""
    bits = re.findall(rf"{mask}:\s*(\w+)", Path(f"/proc/{process}/status").read_text())[0]
    return bool(int(bits, 16) >> (number - 1) & 1)


def has_pending_sigterm(process: int) -> bool:
    return is_in_mask(process, "ShdPnd", signal.SIGTERM)
