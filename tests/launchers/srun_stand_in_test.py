"""scripts/train_slurm.sbatch under Slurm's default, proctrack/cgroup, which signals only the tasks that srun started."""

import os
import shutil
import signal
import socket
import subprocess
import sys
from contextlib import suppress

from training import ENDLESS, PATIENCE_SECONDS, ROOT, TRAIN, BatchScriptTest, is_in_mask

REQUEUED = (143, True)
# Holds one rank back, as if it were still loading its libraries, until the file `go` exists.
LOADING = "if [ $SLURM_PROCID = %d ]; then touch loading; until [ -e go ]; do sleep 0.1; done; fi"


def job_with_a_free_port() -> int:
    """The script's port is 20000 plus the job's last four digits."""
    for job in range(os.getpid(), os.getpid() + 10000):
        with socket.socket() as probe, suppress(OSError):
            probe.bind(("127.0.0.1", 20000 + job % 10000))
            return job
    raise OSError("no free port")


class OnlyTasksAreSignalled(BatchScriptTest):
    def setUp(self) -> None:
        super().setUp()
        self.write_program("srun", f'exec "{sys.executable}" -B "{ROOT}/tests/launchers/srun_stand_in.py" "$@"')
        self.write_program("scontrol", 'if [ "$1" = requeue ]; then touch requeued; else echo 127.0.0.1; fi')
        self.write_program("squeue", "echo RUNNING 1:45 N/A")

    def start(self, *arguments: str) -> None:
        for name in ("tasks", "requeued"):
            (self.folder / name).unlink(missing_ok=True)
        job = {"SLURM_JOB_ID": str(job_with_a_free_port()), "SLURM_JOB_NODELIST": "a", "OASIS_HOME": str(self.folder)}
        command = ["bash", str(ROOT / "scripts/train_slurm.sbatch"), *TRAIN, "--device=cpu", f"--set=train.save_every={ENDLESS}"]
        with (self.folder / "job.log").open("a") as log:
            self.script = subprocess.Popen([*command, *arguments], cwd=self.folder, env=os.environ | job, stdin=subprocess.DEVNULL,
                                           stdout=log, stderr=log, start_new_session=True)
        self.addCleanup(self.end_job, self.script)
        self.wait_for_file("tasks")

    @staticmethod
    def end_job(script: subprocess.Popen[bytes]) -> None:
        with suppress(ProcessLookupError):
            os.killpg(script.pid, signal.SIGKILL)
        script.wait()

    def start_training(self, *arguments: str) -> None:
        self.start(*arguments)
        self.wait_for_file("run/log.csv")

    def wait_for_file(self, name: str) -> None:
        self.wait_until(lambda: (self.folder / name).exists() or self.script.poll() is not None)
        self.assertTrue((self.folder / name).exists(), self.output())

    def wait_until_one_rank_waits_for_the_other(self) -> None:
        self.wait_for_file("loading")
        self.wait_until(lambda: any(is_in_mask(rank, "SigCgt", signal.SIGHUP) for rank in self.ranks()))

    def tasks(self) -> list[int]:
        return [int(task) for task in (self.folder / "tasks").read_text().split()]

    def signal_tasks(self, number: int) -> None:
        for task in self.tasks():
            with suppress(ProcessLookupError):
                os.kill(task, number)

    def assert_ends(self, outcome: tuple[int, bool]) -> None:
        """`outcome` is the script's exit code, and whether it requeued the job."""
        code = self.script.wait(PATIENCE_SECONDS)
        self.assertEqual((code, (self.folder / "requeued").exists()), outcome, self.output())

    def test_sigusr1_saves_and_the_time_limit_requeues_the_job_and_it_resumes(self) -> None:
        self.start_training()
        self.signal_tasks(signal.SIGUSR1)
        self.wait_until(self.saved_step)
        requested = self.saved_step()
        self.signal_tasks(signal.SIGTERM)
        self.assert_ends(REQUEUED)
        stopped = self.saved_step()
        self.assertGreater(stopped, requested)

        self.set_steps(stopped + 3)
        self.start()
        self.assert_ends((0, False))
        self.assertIn(f"resuming from step {stopped} ", self.output())
        self.assert_weights_of_an_uninterrupted_run()

    def test_scancel_saves_and_the_script_waits_for_that(self) -> None:
        self.write_program("squeue", "echo COMPLETING 1:45 N/A")
        self.start_training()
        self.script.terminate()
        self.signal_tasks(signal.SIGTERM)
        self.assert_ends((143, False))
        self.assertIn(f"stopped at step {self.saved_step()} ", self.output())

    def test_sigint_to_the_tasks_and_the_ranks_saves_and_ends_the_job(self) -> None:
        self.start_training()
        self.signal_tasks(signal.SIGINT)
        self.signal_ranks(signal.SIGINT)
        self.assert_ends((1, False))
        self.assertGreater(self.saved_step(), 0)

    def test_a_failed_save_at_the_stop_fails_the_job(self) -> None:
        self.start_training()
        self.limit_file_size(100_000)
        self.signal_tasks(signal.SIGTERM)
        self.assert_ends((1, False))
        self.assertIn("its last steps could not be saved", self.output())

    def test_an_error_after_sigterm_is_requeued_although_no_task_has_the_signal_yet(self) -> None:
        (self.folder / "reports").mkdir()
        self.start_training("--json", "reports/result.json")
        shutil.rmtree(self.folder / "reports")
        (self.folder / "reports").touch()
        self.signal_ranks(signal.SIGTERM)
        self.assert_ends(REQUEUED)
        self.assertRegex(self.output(), "error: .*reports")

    def test_a_crash_after_sigterm_is_requeued(self) -> None:
        self.write_program("oasis-train", "trap 'kill -KILL $$' TERM; touch ready-$SLURM_PROCID; while :; do sleep 0.1; done")
        self.start()
        for rank in "01":
            self.wait_for_file(f"ready-{rank}")
        self.signal_tasks(signal.SIGTERM)
        self.assert_ends(REQUEUED)

    def test_a_failure_keeps_its_code_while_the_other_rank_is_loading(self) -> None:
        self.put_before("oasis-train", LOADING % 1 + "; until [ -e loading ]; do sleep 0.1; done")
        self.start("--set", "optimiser.lr=1")
        self.assert_ends((2, False))

    def test_sigterm_during_start_up_requeues_the_job(self) -> None:
        self.put_before("oasis-train", LOADING % 0)
        self.start()
        self.wait_until_one_rank_waits_for_the_other()
        self.signal_tasks(signal.SIGTERM)
        self.assert_ends(REQUEUED)
        self.assertIn("stopped before the other ranks had joined", self.output())

    def test_sigusr1_during_start_up_ends_no_rank(self) -> None:
        self.set_steps(1)
        self.put_before("oasis-train", LOADING % 0)
        self.start()
        self.wait_until_one_rank_waits_for_the_other()
        self.signal_tasks(signal.SIGUSR1)
        self.wait_until(lambda: not any(is_in_mask(task, "ShdPnd", signal.SIGUSR1) for task in self.tasks()))
        (self.folder / "go").touch()
        self.assert_ends((0, False))
