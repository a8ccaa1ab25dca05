"""Runs the built programs and FFmpeg for the tests of this folder.

Loading LibTorch takes longer than most calls, so each program is loaded once and then forked. tests/support/forked.h
describes the server and its limits. A test of signals or of start-up takes its program from PROGRAMS instead.
"""

import atexit
import csv
import ctypes
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/support"))
from forked import IS_ON, start_server  # noqa: E402

PROGRAMS = Path(os.environ["OASIS_BIN_DIR"]).resolve()
PRELOAD = PROGRAMS.parent / "tests/support/preload"
LAUNCHERS = Path(tempfile.mkdtemp())
atexit.register(shutil.rmtree, LAUNCHERS)
PR_SET_PDEATHSIG = 1
# A launcher finds its server by name, because a script in between may close inherited descriptors.
LAUNCHER = """#!{python} -IS
import _socket, posix, sys
server = _socket.socket(_socket.AF_UNIX, _socket.SOCK_DGRAM)
server.connect({address!r})
posix.set_inheritable(server.fileno(), True)
posix.execv({client!r}, ["fork_client", str(server.fileno()), {program!r}, *sys.argv[1:]])
"""


def start_fork_server(program: str, address: str) -> None:
    prctl = ctypes.CDLL(None).prctl  # The server must not outlive a test that is killed.
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as requests:
        requests.bind(address)
        start_server(PROGRAMS.parent, [program], requests, os.environ, preexec_fn=lambda: prctl(PR_SET_PDEATHSIG, signal.SIGKILL))

    @atexit.register
    def stop() -> None:
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as client:
            client.sendto(b"", address)


def forked(name: str) -> Path:
    """Returns a launcher that behaves like the program `name`, but starts faster."""
    launcher = LAUNCHERS / name
    if not launcher.exists():
        program = str(PROGRAMS / name) if name.startswith("oasis-") else shutil.which(name) or name
        if not IS_ON:
            launcher.symlink_to(program)
        else:
            address = f"{launcher}.socket"
            start_fork_server(program, address)
            launcher.write_text(LAUNCHER.format(python=sys.executable, address=address, client=str(PROGRAMS / "fork_client"),
                                                program=program))
            launcher.chmod(0o755)
    return launcher


def forking_environment(*names: str) -> dict[str, str]:
    """Returns the environment in which a script calls the launchers of these programs."""
    for name in names:
        forked(name)
    return os.environ | {"OASIS_BIN_DIR": str(LAUNCHERS), "PATH": f"{LAUNCHERS}:{os.environ['PATH']}"}


def settings(*assignments: str) -> list[str]:
    return [f"--set={each}" for each in assignments]


class ProgramTest(unittest.TestCase):
    """Each test has its own folder, in which the programs run."""

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_program(self, name: str, *arguments: str | Path, status: int = 0) -> str:
        """Returns the standard error. The standard output is then in `self.printed`."""
        done = subprocess.run([forked(name), *arguments], cwd=self.folder, capture_output=True, errors="replace", check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.printed = done.stdout
        return done.stderr

    def write_program(self, name: str, commands: str) -> None:
        """Writes a stand-in or a wrapper into bin/."""
        (self.folder / "bin").mkdir(exist_ok=True)
        (self.folder / "bin" / name).write_text(f"#!/bin/bash\n{commands}\n")
        (self.folder / "bin" / name).chmod(0o755)

    def wrap_program(self, name: str, commands: str = "") -> None:
        """Runs shell commands before each call of bin/NAME. They may call "$real", the program as a normal process."""
        self.write_program(name, f'real="{PROGRAMS / name}"\n{commands}\nexec "{forked(name)}" "$@"')

    def ffmpeg(self, *arguments: str | Path, data: bytes = b"") -> bytes:
        return subprocess.run([forked("ffmpeg"), "-v", "error", "-y", *arguments], cwd=self.folder, input=data,
                              stdout=subprocess.PIPE, check=True).stdout

    def make_clip(self, name: str, graph: str, frames: int = 5) -> None:
        """Writes the first frames of an FFmpeg filter graph, losslessly."""
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        self.ffmpeg("-f", "lavfi", "-i", graph, "-frames:v", str(frames), "-c:v", "ffv1", name)

    def upscaled(self, video: str | Path, *options: str) -> bytes:
        """Upscales a video into out.mkv, and returns the hash of its frames."""
        self.run_program("oasis-infer", video, "out.mkv", "--codec", "ffv1", "--precision", "fp32", "--threads", "1",
                         "--overwrite", *options)
        return self.ffmpeg("-i", "out.mkv", "-f", "md5", "-")

    def logged(self, run: str, name: str) -> list[tuple[int, float]]:
        """Returns the steps and values of one curve of a training run."""
        with (self.folder / run / "log.csv").open() as log:
            return [(int(row["step"]), float(row["value"])) for row in csv.DictReader(log) if row["name"] == name]
