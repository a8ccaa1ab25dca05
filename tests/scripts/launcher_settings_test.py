"""Launcher settings that tests/launchers cannot reach: other versions of torchrun, and Kubernetes."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

EXAMPLES = Path(__file__).resolve().parents[2] / "examples"


def train_with_torchrun(on_help: str) -> subprocess.CompletedProcess[str]:
    """This torchrun answers --help with the command `on_help`, and otherwise prints the timeout that it was given."""
    with tempfile.TemporaryDirectory() as folder:
        torchrun = Path(folder) / "torchrun"
        torchrun.write_text(
            f'#!/bin/sh\nif [ "$1" = --help ]; then {on_help}; else echo $TORCH_ELASTIC_SHUTDOWN_TIMEOUT; fi\n'
        )
        torchrun.chmod(0o755)
        script = EXAMPLES.parent / "scripts/train_torchrun.sh"
        environment = {"PATH": f"{folder}:{os.environ['PATH']}", "HEAD": "head"}
        return subprocess.run([script], env=environment, capture_output=True, text=True, check=True)


class TimeAndThreads(unittest.TestCase):
    def test_torchrun_gives_the_ranks_time_to_save(self) -> None:
        result = train_with_torchrun("echo '[--max-restarts N] [--shutdown-timeout SECONDS]'")
        self.assertEqual((result.stdout, result.stderr), ("600\n", ""))

    def test_a_torchrun_that_would_kill_a_save_starts_with_a_warning(self) -> None:
        result = train_with_torchrun("echo '[--max-restarts N]'")
        self.assertRegex(result.stderr, r"^warning: .*30 s.*SIGUSR1.*2\.16")
        self.assertEqual(result.stdout, "600\n")

    def test_a_torchrun_whose_help_fails_starts_without_a_warning(self) -> None:
        result = train_with_torchrun("echo Traceback >&2; exit 1")
        self.assertEqual((result.stdout, result.stderr), ("600\n", ""))

    def test_a_pod_has_a_cpu_limit(self) -> None:
        self.assertRegex((EXAMPLES / "kubernetes/folder.yaml").read_text(), r"limits: \{cpu: ")
