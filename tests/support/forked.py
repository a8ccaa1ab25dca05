"""Starts programs as forks of a loaded copy, for tests in Python. forked.h describes the method and its limits."""

from __future__ import annotations  # scripts/gpu_check imports this file, and accepts Python 3.9

import atexit
import fcntl
import os
import socket
import subprocess
import threading
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Union

Words = Sequence[Union[str, Path]]

IS_ON = os.environ.get("OASIS_TEST_FORK", "").upper() != "OFF"
_servers: dict[tuple[str | Path, bool], socket.socket] = {}
_lock = threading.Lock()


def start_server(build: Path, command: Words, requests: socket.socket, environment: Mapping[str, str], **options: Any) -> None:
    """The caller must end the server at exit, by closing the socket's other end or by sending an empty request."""
    additions = {"LD_PRELOAD": f"{build}/tests/support/preload/liboasis_fork_server.so", "ASAN_OPTIONS": "verify_asan_link_order=0"}
    variables = {**environment, **{name: f"{environment.get(name, '')}:{value}" for name, value in additions.items()}}
    server = subprocess.Popen([*command, "--fork-server"], env=variables, stdin=requests.fileno(), stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL, **options)
    atexit.register(server.wait)  # The CPU time of the forks then counts as this process's.


def server_of(build: Path, command: Words, environment: Mapping[str, str], cwd: Path | None = None) -> int:
    """Returns the descriptor that fork_client needs for `command`, which is a program after an optional launcher."""
    key = command[-1], len(command) > 1
    with _lock:
        if key not in _servers:
            ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
            with ours, theirs:
                start_server(build, command, theirs, environment, cwd=cwd)
                _servers[key] = socket.socket(fileno=fcntl.fcntl(ours, fcntl.F_DUPFD_CLOEXEC, 100))  # above those of shell code
            atexit.register(_servers[key].shutdown, socket.SHUT_RDWR)
        return _servers[key].fileno()


def run(build: Path, command: Words, launcher: Words = (), **options: Any) -> subprocess.CompletedProcess[Any]:
    """Like `subprocess.run([*launcher, *command], **options)`. The launcher is a script that preloads libraries."""
    if not IS_ON:
        return subprocess.run([*launcher, *command], **options)
    server = server_of(build, [*launcher, command[0]], options.get("env", os.environ), options.get("cwd"))
    return subprocess.run([*launcher, build / "bin/fork_client", str(server), *command], pass_fds=[server], **options)
