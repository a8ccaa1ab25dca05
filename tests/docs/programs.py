"""Runs shell code in which our programs get the options of shrink.py."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

import shrink

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
import forked  # noqa: E402

NO_SERVER = -1  # as fork_client's socket, this starts the program normally


def environment(home: Path) -> dict[str, str]:
    own_places = ("OASIS_", "XDG_", "HF_")  # these variables could expose the user's installed models
    kept = {k: v for k, v in os.environ.items() if k == "OASIS_ASSUME_CPU_BF16" or not k.startswith(own_places)}
    return {**kept, "HOME": str(home), "OMP_NUM_THREADS": "1"}


class Programs:
    """Each program is loaded once and forked for each call, as tests/support/forked.h describes."""

    def __init__(self, built: Path, wrappers: Path) -> None:
        self.built, self.wrappers = built, wrappers
        self.sockets: dict[str, int] = {}
        wrappers.mkdir()
        for program in built.glob("oasis-*"):
            self.write_wrapper(program.name, NO_SERVER)

    def write_wrapper(self, name: str, server: int) -> None:
        command = [sys.executable, "-BS", shrink.__file__, self.built / "fork_client", server, self.built / name]
        (self.wrappers / name).write_text(f'#!/bin/sh\nexec {shlex.join(map(str, command))} "$@"\n', encoding="utf-8")
        (self.wrappers / name).chmod(0o755)

    def run(self, code: str, folder: Path) -> subprocess.CompletedProcess[str]:
        for name in re.findall(r"oasis-[a-z]+", code):
            if forked.IS_ON and name not in self.sockets and (self.wrappers / name).exists():
                self.sockets[name] = forked.server_of(self.built.parent, [self.built / name], environment(self.wrappers))
                self.write_wrapper(name, self.sockets[name])
        return subprocess.run(
            ["bash", "-exo", "pipefail", "-c", code], cwd=folder, text=True, pass_fds=list(self.sockets.values()),
            env={**environment(folder), "PATH": f"{self.wrappers}:{os.environ['PATH']}"},
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
