"""Runs shell code in which our programs get the options of shrink.py."""

from __future__ import annotations

import fcntl
import os
import re
import shlex
import socket
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

import shrink

NO_SERVER = -1  # as fork_client's socket, this starts the program normally


def environment(home: Path) -> dict[str, str]:
    own_places = ("OASIS_", "XDG_", "HF_")  # these variables could expose the user's installed models
    kept = {k: v for k, v in os.environ.items() if k == "OASIS_ASSUME_CPU_BF16" or not k.startswith(own_places)}
    return {**kept, "HOME": str(home), "OMP_NUM_THREADS": "1"}


class Programs(ExitStack):
    """Each program is loaded once and forked for each call, as tests/support/forked.h describes."""

    def __init__(self, built: Path, wrappers: Path) -> None:
        super().__init__()
        self.built, self.wrappers = built, wrappers
        self.sockets: dict[str, int] = {}
        wrappers.mkdir()
        for program in built.glob("oasis-*"):
            self.write_wrapper(program.name, NO_SERVER)

    def write_wrapper(self, name: str, server: int) -> None:
        command = [sys.executable, "-BS", shrink.__file__, self.built / "fork_client", server, self.built / name]
        (self.wrappers / name).write_text(f'#!/bin/sh\nexec {shlex.join(map(str, command))} "$@"\n', encoding="utf-8")
        (self.wrappers / name).chmod(0o755)

    def start_server(self, name: str) -> None:
        library = self.built.parent / "tests/support/preload/liboasis_fork_server.so"
        variables = environment(self.wrappers)
        for variable, addition in (("LD_PRELOAD", library), ("ASAN_OPTIONS", "verify_asan_link_order=0")):
            variables[variable] = f"{variables.get(variable, '')}:{addition}"
        ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with ours, theirs:
            server = subprocess.Popen([self.built / name, "--fork-server"], stdin=theirs.fileno(), env=variables)
            self.enter_context(server)
            self.sockets[name] = fcntl.fcntl(ours, fcntl.F_DUPFD, 100)  # above the descriptors that the code uses
        self.callback(os.close, self.sockets[name])  # which ends the server
        self.write_wrapper(name, self.sockets[name])

    def run(self, code: str, folder: Path) -> subprocess.CompletedProcess[str]:
        if os.environ.get("OASIS_TEST_FORK", "").upper() != "OFF":
            for name in re.findall(r"oasis-[a-z]+", code):
                if name not in self.sockets and (self.wrappers / name).exists():
                    self.start_server(name)
        return subprocess.run(
            ["bash", "-exo", "pipefail", "-c", code], cwd=folder, text=True, pass_fds=list(self.sockets.values()),
            env={**environment(folder), "PATH": f"{self.wrappers}:{os.environ['PATH']}"},
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
