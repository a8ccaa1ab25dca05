"""scripts/train_slurm.sbatch and examples/slurm on a real Slurm cluster (with_slurm), which signals all processes of a task."""

import os
import re
import resource
import signal
import unittest
from importlib.util import find_spec
from pathlib import Path

from training import ENDLESS, GAN_OPTIONS, GAN_SCRIPT, PROGRAMS, ROOT, TRAIN, BatchScriptTest, has_pending_sigterm

ENDED = ("COMPLETED", "FAILED", "CANCELLED", "TIMEOUT")


class SlurmTest(BatchScriptTest):
    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(self.call, "scancel", "--me")

    def submit(self, *arguments: str | Path) -> str:
        return self.call("sbatch", "--parsable", *arguments)

    def field(self, job: str, name: str) -> str:
        return re.findall(rf"\b{name}=(\S*)", self.call("scontrol", "show", "job", job))[0]

    def outcome(self, job: str) -> str:
        """Waits until the job ends or is requeued, and returns its state or REQUEUED."""
        self.wait_until(lambda: self.field(job, "JobState") in ENDED or self.field(job, "Restarts") != "0")
        return "REQUEUED" if self.field(job, "Restarts") != "0" else self.field(job, "JobState")

    def preempt(self) -> None:
        self.submit("--partition=high", "--nodes=2", "--exclusive", "--wrap=true")

    def assert_fails(self, job: str, code: int) -> None:
        self.assertEqual((self.outcome(job), self.field(job, "ExitCode")), ("FAILED", f"{code}:0"), self.output())


class Training(SlurmTest):
    def train(self, *arguments: str, minutes: int = 1440) -> str:
        return self.submit("--nodes=2", "--ntasks-per-node=1", f"--time={minutes}", ROOT / "scripts/train_slurm.sbatch",
                           *TRAIN, *arguments)

    def start_training(self, minutes: int = 1440) -> str:
        job = self.train("--device", "cpu", minutes=minutes)
        self.wait_until(lambda: self.saved_step() or self.field(job, "JobState") in ENDED)
        self.assertEqual(len(self.ranks()), 2, self.output())
        return job

    # These jobs are short, so that the time left does not rule out the time limit.
    def test_a_typo_fails_the_job_although_one_node_is_late(self) -> None:
        self.put_before("oasis-train", """
            if [ $SLURMD_NODENAME = b ]; then trap 'exit 143' TERM; touch late; sleep 600 & wait; exit 143; fi
            until [ -e late ]; do sleep 0.1; done""")
        self.assert_fails(self.train("--set", "optimiser.lr=1", minutes=30), 2)
        self.assertIn("optimiser", self.output())

    def test_a_rank_that_is_killed_fails_the_job(self) -> None:
        job = self.start_training(minutes=30)
        os.kill(self.ranks()[1], signal.SIGKILL)  # as the kernel does when memory is exhausted
        self.assert_fails(job, 1)

    def test_the_default_device_is_cuda_and_resume_may_be_repeated(self) -> None:
        self.put_before("oasis-train", 'echo "$SLURMD_NODENAME: $*"; exit 0')
        self.assertEqual(self.outcome(self.train("--resume")), "COMPLETED")
        self.assertIn(f"b: --device cuda {' '.join(TRAIN)} --resume\n", self.output())

    def test_the_time_limit_requeues_the_job_and_it_resumes(self) -> None:
        job = self.start_training()
        self.assertIn(" CPUs=24 ", self.call("scontrol", "show", "step", f"{job}.0"))
        # Slurm checks time limits every 30 seconds. The ranks are paused until its signal has reached both.
        self.signal_ranks(signal.SIGSTOP)
        self.call("scontrol", "update", f"JobId={job}", "EndTime=now+120")
        self.wait_until(lambda: all(has_pending_sigterm(rank) for rank in self.ranks()))
        self.signal_ranks(signal.SIGCONT)
        self.assertEqual(self.outcome(job), "REQUEUED", self.output())
        self.resume_requeued(job)
        self.assert_weights_of_an_uninterrupted_run()

    def resume_requeued(self, job: str) -> None:
        """Lets the job train three more steps, and waits for its end."""
        self.wait_until(lambda: self.field(job, "JobState") == "PENDING")
        stopped = self.saved_step()
        self.set_steps(stopped + 3)
        self.call("scontrol", "update", f"JobId={job}", "TimeLimit=60", "StartTime=now+2")
        self.wait_until(lambda: self.field(job, "JobState") in ENDED)
        self.assertEqual((self.field(job, "JobState"), self.field(job, "Restarts")), ("COMPLETED", "1"), self.output())
        self.assertRegex(self.output(), rf"resuming from step {stopped} ")

    @unittest.skipUnless(find_spec("torch"), "torch for Python is missing: run scripts/setup --python")
    def test_a_python_script_resumes_exactly_after_a_requeue(self) -> None:
        os.environ.update(OASIS_TRAIN=str(GAN_SCRIPT))
        job = self.train(*GAN_OPTIONS, minutes=30)
        self.wait_until(lambda: self.saved_step() or self.field(job, "JobState") in ENDED)
        self.call("scancel", "--signal=TERM", job)  # the time limit's signal, without Slurm's delay
        self.assertEqual(self.outcome(job), "REQUEUED", self.output())
        self.resume_requeued(job)
        self.assert_weights_of_an_uninterrupted_run("python3", GAN_SCRIPT, *GAN_OPTIONS)

    def start_without_saving(self, minutes: int) -> str:
        job = self.train("--device=cpu", "--set", f"train.save_every={ENDLESS}", minutes=minutes)
        self.wait_until(lambda: (self.folder / "run/log.csv").exists() or self.field(job, "JobState") in ENDED)
        return job

    def test_preemption_saves_and_requeues_the_job(self) -> None:
        job = self.start_without_saving(minutes=1440)
        self.preempt()
        self.assertEqual(self.outcome(job), "REQUEUED", self.output())
        self.assertGreater(self.saved_step(), 0, self.output())

    def test_preemption_without_a_grace_time_saves_and_requeues_the_job(self) -> None:
        os.environ.update(SBATCH_PARTITION="no_grace")
        job = self.start_without_saving(minutes=1440)
        self.preempt()
        self.assertEqual(self.outcome(job), "REQUEUED", self.output())
        self.wait_until(lambda: not self.ranks())
        self.assertGreater(self.saved_step(), 0, self.output())

    def test_a_failed_save_at_the_stop_fails_the_job(self) -> None:
        job = self.start_training(minutes=30)
        self.limit_file_size(100_000)
        self.call("scancel", "--signal=TERM", job)
        self.assert_fails(job, 1)
        self.assertIn("its last steps could not be saved", self.output())

    def test_neither_an_earlier_failed_save_nor_a_second_sigterm_loses_the_last_steps(self) -> None:
        job = self.start_training(minutes=30)
        self.limit_file_size(100_000)
        self.wait_until(lambda: "could not be saved" in self.output())
        self.limit_file_size(resource.RLIM_INFINITY)
        first, second = self.ranks()
        os.kill(second, signal.SIGSTOP)  # The first rank cannot end without it.
        for _ in range(2):
            os.kill(first, signal.SIGTERM)
            self.wait_until(lambda: not has_pending_sigterm(first))
        os.kill(second, signal.SIGCONT)
        self.assertEqual(self.outcome(job), "REQUEUED", self.output())
        self.assertIn(f"stopped at step {self.saved_step()} ", self.output())

    def test_scancel_saves_and_ends_the_job(self) -> None:
        job = self.start_without_saving(minutes=30)
        self.call("scancel", job)
        self.assertEqual(self.outcome(job), "CANCELLED", self.output())
        self.assertGreater(self.saved_step(), 0, self.output())

    def test_sigusr1_saves_and_sigterm_long_before_the_time_limit_ends_the_job(self) -> None:
        job = self.start_without_saving(minutes=1440)
        self.call("scancel", "--signal=USR1", job)
        self.wait_until(lambda: self.saved_step() or self.field(job, "JobState") in ENDED)
        self.call("scancel", "--signal=TERM", job)
        self.assert_fails(job, 143)
        self.assertIn("not requeued", self.output())


class Examples(SlurmTest):
    def test_one_video_over_both_nodes(self) -> None:
        (self.folder / "clip.mkv").rename(self.folder / "a video.mkv")
        # Each part waits for the other, and fills a node.
        self.put_before("oasis-infer", """
            [[ $* != *--part* ]] || { touch on-$SLURMD_NODENAME; until [[ -e on-a && -e on-b ]]; do sleep 0.1; done; }""")
        os.environ.update(PARTS="2", SBATCH_EXCLUSIVE="exclusive")
        self.submit(ROOT / "examples/slurm/film.sbatch", "a video.mkv", "large.mkv", "--model", "bicubic")
        self.wait_until(lambda: not self.call("squeue", "--noheader"))
        self.assertIn("planned as 2 parts", self.output())
        self.call(PROGRAMS / "oasis-infer", "a video.mkv", "large.mkv", "--verify")

    def test_a_typo_fails_the_job_and_one_task_runs(self) -> None:
        self.put_before("oasis-infer", "echo started >&2")
        for script in ("video.sbatch", "folder.sbatch"):
            job = self.submit("--array=1", "--nodes=2", "--time=30", ROOT / "examples/slurm" / script, "in", "out", "--modle")
            self.assert_fails(job, 2)
        self.assertEqual(self.output().count("started"), 2)

    def test_preempted_jobs_are_requeued(self) -> None:
        self.put_before("oasis-infer", "echo started; exec sleep 600")
        os.environ.update(STEP="part")
        jobs = [self.submit("--array=1", ROOT / "examples/slurm" / script, "in", "out")
                for script in ("folder.sbatch", "video.sbatch")]
        self.wait_until(lambda: self.output().count("started") == 2)
        self.preempt()
        self.assertEqual([self.outcome(job) for job in jobs], ["REQUEUED"] * 2, self.output())

    def test_only_the_array_task_near_its_time_limit_is_requeued(self) -> None:
        self.put_before("oasis-infer", 'echo "$*"; exec sleep 600')
        os.environ.update(SHARDS="8", STEP="part")
        for script, option in (("folder.sbatch", "--shard {}/8 --resume"), ("video.sbatch", "--part {}")):
            array = self.submit("--array=3,5,7", ROOT / "examples/slurm" / script, "in", "out")
            self.wait_until(lambda: all(f"in out {option.format(task)}\n" in self.output() for task in (3, 5, 7)))
            # The last task has the ID of the array. scancel sends the time limit's signal without Slurm's delay.
            self.call("scontrol", "update", f"JobId={array}_7", "TimeLimit=30")
            self.call("scancel", "--signal=TERM", f"{array}_5", f"{array}_7")
            self.assertEqual(self.outcome(f"{array}_7"), "REQUEUED", self.output())
            self.assert_fails(f"{array}_5", 143)
            self.assertEqual(self.field(f"{array}_3", "JobState"), "RUNNING")
