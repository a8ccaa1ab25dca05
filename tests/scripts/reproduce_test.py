"""A shortened `scripts/reproduce mini`. tests/train/rehearsal_test.cpp runs `fast` on stand-ins.

notebook_test.py runs the script with nothing between it and the programs.
"""

import os
import shutil
import signal
import subprocess

from programs import PRELOAD, ROOT, ProgramTest, settings

SHORT = settings("train.steps=13", "train.save_every=4", "train.keep_last=2", "data.width=64", "data.height=64", "data.frames=5",
                 "data.ahead=1", "batch.global=1", "batch.micro=1", "projector_init_samples=2", "routing_samples=2",
                 "precision=fp32", "train.validation_frames=5")
# Kills the whole script once in each real stage. The hooks interrupt the trainer at its first checkpoint, and its last
# one is then left unfinished, so the outcome does not depend on the machine's speed.
KILLER = f"""
if [[ $* == *--resume* && ! -e killed-$2 ]]; then
  touch "killed-$2"
  checkpoints=runs/${{2%.yaml}}/checkpoints
  OASIS_TEST_INTERRUPT_AFTER=$checkpoints/step-00000004 \\
    LD_PRELOAD={PRELOAD}/liboasis_file_hooks.so "$real" "$@"
  mv $checkpoints/step-00000005{{,.part}}
  kill -KILL 0
fi"""


class ScriptTest(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        (self.folder / "my videos").mkdir()
        self.ffmpeg("-i", ROOT / "samples/train/cat.mp4", "-vf", "crop=128:96", "-frames:v", "9", "my videos/cat.mp4")
        self.wrap_program("oasis-train")

    def reproduce(self, *options: str, status: int | None = 0, recipe: str = "mini") -> str:
        environment = os.environ | {"OASIS_BIN_DIR": "bin", "PATH": f"{self.folder}/bin:{os.environ['PATH']}"}
        done = subprocess.run([ROOT / "scripts/reproduce", recipe, "my videos", *SHORT, *options], cwd=self.folder, text=True,
                              env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True, check=False)
        self.status = done.returncode
        self.assertIn(status, (None, self.status), done.stdout)
        return done.stdout

    def report(self) -> str:
        return next(self.folder.glob("runs/*/report.md")).read_text()


class Reproduce(ScriptTest):
    def setUp(self) -> None:
        super().setUp()
        for name in ("oasis-infer", "oasis-eval"):  # The scores need only the first frames of the sample clip.
            self.wrap_program(name, '[[ $* == *--frames* ]] || set -- "$@" --frames 0:2')

    def test_killed_in_each_stage_it_gives_the_weights_of_the_separate_commands(self) -> None:
        self.wrap_program("oasis-train", KILLER)
        self.assertRegex(self.reproduce(status=-signal.SIGKILL), r"Stage 2: about [\d.]+ hours \(13 steps .*% of them waiting")
        self.assertFalse((self.folder / "runs/reproduce-mini/rehearsal").exists())
        self.assertIn("resuming from step", self.reproduce(status=-signal.SIGKILL))
        said = self.reproduce()
        self.assertIn("resuming from step", said)
        self.assertNotRegex(said, "rehearsal|stage1.yaml.*--resume|bicubic.mkv")
        for text in ("| runs/mini-stage2/model |", "| bicubic | 2", "R² of the fit: 0.9", "10 global (42%)", "interrupted",
                     "out.mp4 --model runs/mini-stage2/model", "nothing is validated", "- Base model",
                     "train.steps=13 replaces 400 in stage 1 and 100 in stage 2"):
            self.assertIn(text, self.report())
        self.assertNotIn("data.width=64 replaces", said)

        for stage, start in (("1", "wan-mini"), ("2", "1/model")):
            self.run_program("oasis-train", "--config", f"mini-stage{stage}.yaml", *SHORT, "--out", stage,
                             *settings("data.train=my videos", f"start={start}"))
        subprocess.run(["cmp", "2/model/dit.safetensors", "runs/mini-stage2/model/dit.safetensors"], cwd=self.folder, check=True)

        (self.folder / "my videos/cat.mp4").rename(self.folder / "my videos/other.mp4")
        self.assertIn("begun with other videos", self.reproduce(status=1))
        (self.folder / "runs/mini-stage1/reproduce.videos.json").unlink()
        self.assertIn("mini-stage1 was begun with other videos", self.reproduce(status=1))

    def test_an_untrained_start_that_wins_is_a_failure(self) -> None:
        shutil.copytree(ROOT / "samples/test/hq", self.folder / "my videos/val")
        options = ("--set", "train.steps=2", "--set", "optimizer.lr=1", "--set", "optimizer.warmup=0")
        self.assertNotIn("does not beat", self.reproduce(*options, "--check"))
        self.assertFalse((self.folder / "runs/mini-stage1").exists())
        self.reproduce(*options, status=1)
        self.assertIn("did not beat its untrained start", self.report())
        (self.folder / "runs/mini-stage1/run.json").unlink()  # The verdict then comes from the checkpoint.
        self.assertIn("&& mv runs/mini-stage1 ", self.reproduce(*options, "--set", "optimizer.lr=1e-4", status=1))
        self.assertFalse((self.folder / "runs/mini-stage2").exists())

    def test_a_stage_2_that_does_not_fit_stops_it_before_any_clip_is_read(self) -> None:
        self.wrap_program("oasis-train", '[[ $2 != *stage2* ]] || set -- "$@" --set batch.global=1000000 --set batch.micro=1000000 '
                                         "--set data.frames=401")
        self.write_program("python3", "exit 1")  # It is not the Python of scripts/setup.
        self.reproduce(status=4)
        self.assertRegex(self.report(), r"(?s)exit code 4.*error: runs/mini-stage2 needs about")
        self.assertEqual(list(self.folder.rglob("index.json")), [])

    def test_too_little_disk_warns_and_an_unreadable_test_set_stops_it(self) -> None:
        for part in ("GT", "LQ"):
            (self.folder / "set" / part).mkdir(parents=True)
            (self.folder / "set" / part / "a.mp4").write_text("no video")
        self.reproduce("--test", "set", "--set", "train.steps=1000000000", "--set", "train.keep_last=1000000000", status=3)
        self.assertIn("warning: the disk lacks", self.report())
        self.assertEqual(list(self.folder.rglob("index.json")), [])

    def test_a_gpu_that_only_nvidia_smi_sees_stops_it_before_any_download(self) -> None:
        self.write_program("nvidia-smi", "[[ $1 == *compute_cap ]] && echo 8.0 || echo 580.65")
        self.wrap_program("oasis-infer", "export CUDA_VISIBLE_DEVICES=")
        self.wrap_program("oasis-train", "exit 99")
        self.assertIn("--device cuda", self.reproduce(recipe="fast", status=1))

    def test_without_a_gpu_nothing_is_downloaded(self) -> None:
        self.write_program("nvidia-smi", "exit 9")
        self.wrap_program("oasis-train", "exit 99")
        self.assertNotIn("$ ", self.reproduce(recipe="paper", status=1))
        self.assertIn("--device cpu", self.report())
