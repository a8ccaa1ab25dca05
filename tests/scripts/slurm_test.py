"""What the Slurm examples ask of srun and scontrol."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

EXAMPLES = Path(__file__).resolve().parents[2] / "examples" / "slurm"
# Slurm gives the last task of an array the ID of the array.
LAST_TASK = {"SLURM_JOB_ID": "70", "SLURM_ARRAY_JOB_ID": "70", "SLURM_ARRAY_TASK_ID": "7"}


def calls_when_time_runs_out(script: str, **variables: str) -> list[str]:
    with tempfile.TemporaryDirectory() as folder:
        for program, status in [("srun", 143), ("scontrol", 0)]:
            path = Path(folder) / program
            path.write_text(f'#!/bin/sh\necho {program} "$@"\nexit {status}\n')
            path.chmod(0o755)
        environment = {"PATH": f"{folder}:{os.environ['PATH']}", **variables}
        command = ["bash", str(EXAMPLES / script), "in", "out"]
        return subprocess.run(command, env=environment, capture_output=True, text=True).stdout.splitlines()


def train_with_torchrun(on_help: str) -> subprocess.CompletedProcess[str]:
    """This torchrun answers --help with the command `on_help`, and otherwise prints the timeout that it was given."""
    with tempfile.TemporaryDirectory() as folder:
        torchrun = Path(folder) / "torchrun"
        torchrun.write_text(
            f'#!/bin/sh\nif [ "$1" = --help ]; then {on_help}; else echo $TORCH_ELASTIC_SHUTDOWN_TIMEOUT; fi\n'
        )
        torchrun.chmod(0o755)
        script = EXAMPLES.parents[1] / "scripts/train_torchrun.sh"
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
        self.assertRegex((EXAMPLES.parent / "kubernetes/folder.yaml").read_text(), r"limits: \{cpu: ")


class SlurmExamples(unittest.TestCase):
    def test_an_array_task_requeues_only_itself(self) -> None:
        self.assertEqual(
            calls_when_time_runs_out("folder.sbatch", **LAST_TASK),
            ["srun oasis-infer in out --shard auto --resume", "scontrol requeue 70_7"],
        )
        self.assertEqual(
            calls_when_time_runs_out("video.sbatch", STEP="part", **LAST_TASK),
            ["srun oasis-infer in out --part 7", "scontrol requeue 70_7"],
        )

    def test_a_single_job_requeues_by_its_id(self) -> None:
        calls = calls_when_time_runs_out("film.sbatch", STEP="join", SLURM_JOB_ID="71")
        self.assertEqual(calls[-1], "scontrol requeue 71")

    def test_a_retry_keeps_the_number_of_its_shard(self) -> None:
        self.assertIn("--shard 7/8", calls_when_time_runs_out("folder.sbatch", SHARDS="8", **LAST_TASK)[0])
