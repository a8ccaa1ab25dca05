"""scripts/train_torchrun.sh under the real torchrun."""

import os
import signal
import subprocess

from training import GAN_OPTIONS, GAN_SCRIPT, PATIENCE_SECONDS, PROGRAMS, ROOT, TRAIN, TrainingTest


class Torchrun(TrainingTest):
    def launch(self, *arguments: str, **variables: str) -> subprocess.Popen[bytes]:
        environment = {**os.environ, "HEAD": "127.0.0.1", "TRAIN": str(PROGRAMS / "oasis-train"), **variables}
        with (self.folder / "torchrun.log").open("w") as log:
            agent = subprocess.Popen([ROOT / "scripts/train_torchrun.sh", *TRAIN, *arguments], cwd=self.folder,
                                     env=environment, stdout=log, stderr=log)
        self.addCleanup(agent.kill)
        return agent

    def test_the_run_resumes_after_a_rank_was_killed(self) -> None:
        agent = self.launch("--device", "cpu", GPUS="2")
        self.wait_until(lambda: self.saved_step() or agent.poll() is not None)
        ranks = self.ranks()
        self.assertEqual(len(ranks), 2, self.output())
        os.kill(ranks[1], signal.SIGSTOP)  # holds both ranks, apart from a save that is under way
        self.set_steps(self.saved_step() + 5)
        os.kill(ranks[1], signal.SIGKILL)
        self.assertEqual(agent.wait(PATIENCE_SECONDS), 0, self.output())
        self.assertIn("resuming from step", self.output())
        self.assert_weights_of_an_uninterrupted_run()

    def test_a_python_script_trains_on_two_ranks(self) -> None:
        self.set_steps(2)
        agent = self.launch(*GAN_OPTIONS, GPUS="2", TRAIN=str(GAN_SCRIPT))
        self.assertEqual(agent.wait(PATIENCE_SECONDS), 0, self.output())
        self.assertEqual(self.shards(), 2)
        self.assertIn("loss/gan_critic", (self.folder / "run/log.csv").read_text())

    def test_the_cpu_gets_one_process_and_resume_may_be_repeated(self) -> None:
        stand_in = self.folder / "torchrun"
        stand_in.write_text('#!/bin/sh\necho "$*"\n')
        stand_in.chmod(0o755)
        agent = self.launch("--device=cpu", "--resume", "auto", PATH=f"{self.folder}:{os.environ['PATH']}")
        self.assertEqual(agent.wait(PATIENCE_SECONDS), 0, self.output())
        self.assertIn(" --nproc-per-node 1 ", self.output())
        self.assertIn(f"/oasis-train {' '.join(TRAIN)} --device=cpu --resume auto\n", self.output())
