"""Starts programs as forks of a loaded copy, for tests in Python. forked.h describes the method and its limits."""

import atexit
import os
import socket
import subprocess
import threading
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

Words = Sequence[str | Path]

_servers: dict[tuple[str | Path, bool], socket.socket] = {}
_lock = threading.Lock()


def _start_server(build: Path, command: Words, environment: Mapping[str, str], cwd: Path | None) -> socket.socket:
    ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    preload = f"{environment.get('LD_PRELOAD', '')}:{build}/tests/support/preload/liboasis_fork_server.so"
    with theirs:
        server = subprocess.Popen([*command, "--fork-server"], env={**environment, "LD_PRELOAD": preload}, cwd=cwd,
                                  stdin=theirs.fileno(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    # These run in reverse order. The wait makes the CPU time of the forks count as this process's.
    atexit.register(server.wait)
    atexit.register(ours.shutdown, socket.SHUT_RDWR)
    return ours


def run(build: Path, command: Words, launcher: Words = (), **options: Any) -> subprocess.CompletedProcess[Any]:
    """Is `subprocess.run([*launcher, *command], **options)`, where the launcher is a script that preloads libraries."""
    if os.environ.get("OASIS_TEST_FORK", "").upper() == "OFF":
        return subprocess.run([*launcher, *command], **options)
    key = command[0], bool(launcher)
    with _lock:
        if key not in _servers:
            _servers[key] = _start_server(build, [*launcher, command[0]], options.get("env", os.environ), options.get("cwd"))
    server = _servers[key].fileno()
    return subprocess.run([*launcher, build / "bin/fork_client", str(server), *command], pass_fds=[server], **options)
