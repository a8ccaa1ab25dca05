"""Runs a shell in a private tmux server, types into it, and reads its screen."""

import os
import re
import shutil
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

PATIENCE_SECONDS = 240
Result = TypeVar("Result")


class PaneTest(unittest.TestCase):
    def setUp(self) -> None:
        self.assertIsNotNone(shutil.which("tmux"), "these tests need tmux: run scripts/setup --tests")
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        self.environment = {name: value for name, value in os.environ.items() if name not in ("TMUX", "NO_COLOR")}
        self.environment.update(PATH=f"{os.environ['OASIS_BIN_DIR']}:{os.environ['PATH']}", LC_ALL="C.UTF-8")
        self.commands = 0

    def call(self, command: str | list[str]) -> str:
        """Runs a command outside the terminal, and returns what it prints."""
        done = subprocess.run(command, shell=isinstance(command, str), cwd=self.folder, env=self.environment, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout}")
        return done.stdout

    def make_clip(self, name: str, size: str, frames: int) -> None:
        (self.folder / name).parent.mkdir(exist_ok=True)
        self.call(["ffmpeg", "-v", "error", "-f", "lavfi", "-i", f"testsrc2=size={size}", "-frames:v", str(frames),
                   "-c:v", "ffv1", name])

    def tmux(self, *arguments: str | int) -> str:
        return self.call(["tmux", "-u", "-f", "/dev/null", "-S", "socket", *map(str, arguments)])

    def open(self, columns: int) -> None:
        self.tmux("new-session", "-d", "-x", columns, "-y", 24, "env", "PS1=$ ", "HISTFILE=", "bash", "--norc")
        self.addCleanup(self.close, self.tmux("display", "-p", "#{pane_pid}").strip())
        self.wait_for(r"^\$$")

    def close(self, shell: str) -> None:
        """Ends every process of the pane, including ranks in other process groups."""
        for stat in Path("/proc").glob("[0-9]*/stat"):
            try:
                if stat.read_text().rpartition(")")[2].split()[3] == shell != stat.parent.name:
                    os.kill(int(stat.parent.name), 9)
            except OSError:
                continue  # The process has ended.
        self.tmux("kill-server")

    def start(self, command: str) -> None:
        """Runs `command` from a script, so that its text stays off the screen."""
        self.commands += 1
        (self.folder / "c").write_text(f'{command}\necho "exit {self.commands}: $?"\n')
        self.press(". ./c", "Enter")

    def finish(self, code: int = 0) -> None:
        self.assertEqual(self.wait_for(rf"^exit {self.commands}: (\d+)$")[1], str(code), self.screen())

    def run_in_pane(self, command: str, code: int = 0) -> None:
        self.start(command)
        self.finish(code)

    def press(self, *keys: str) -> None:
        self.tmux("send-keys", *keys)

    def screen(self, *options: str) -> str:
        """The history and the screen. The option -J joins rows that the terminal has wrapped."""
        return self.tmux("capture-pane", "-p", "-S", "-", *options)

    def rows(self, pattern: str, *options: str) -> list[str]:
        return [row.rstrip() for row in self.screen(*options).splitlines() if re.search(pattern, row)]

    def wait_until(self, condition: Callable[[], Result | None], what: str = "the condition") -> Result:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not (result := condition()):
            if time.monotonic() > deadline:
                self.fail(f"timed out waiting for {what}:\n{self.screen()}")
            time.sleep(0.1)
        return result

    def wait_for(self, pattern: str) -> re.Match[str]:
        return self.wait_until(lambda: re.search(pattern, self.screen(), re.MULTILINE), pattern)
