"""Fine-tuning the default model with finetune.yaml, for a few steps on generated clips."""

import csv
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PROGRAMS = Path(os.environ["OASIS_BIN_DIR"])
SMALL = ("train.steps=2", "batch.global=1", "batch.micro=1", "data.width=96", "data.height=96", "data.frames=5",
         "train.validation_frames=5", "optimizer.warmup=0")
VALIDATED = "data.validation=held"
SUGGESTION = "oasis-models default runs/finetune"


class FineTuning(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.run_folder = self.folder / "runs/finetune"
        self.make_clip("my-videos/a.mkv", "testsrc2=size=96x96")
        self.make_clip("held/b.mkv", "testsrc=size=96x96")

    def make_clip(self, name: str, graph: str, frames: int = 9) -> None:
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-f", "lavfi", "-i", graph, "-frames:v", str(frames),
                        "-c:v", "ffv1", name], cwd=self.folder, check=True)

    def run_program(self, program: str, *arguments: str, status: int = 0) -> str:
        finished = subprocess.run([PROGRAMS / program, *arguments], cwd=self.folder, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertEqual(finished.returncode, status, finished.stdout)
        return finished.stdout

    def train(self, *keys: str, status: int = 0) -> str:
        settings = [f"--set={key}" for key in ("data.train=my-videos", *SMALL, *keys)]
        return self.run_program("oasis-train", "--config", "finetune.yaml", "--threads", "1", "--resume", "auto",
                                *settings, status=status)

    def logged(self, name: str, run: str = "runs/finetune") -> list[tuple[int, float]]:
        with (self.folder / run / "log.csv").open() as log:
            return [(int(row["step"]), float(row["value"])) for row in csv.DictReader(log) if row["name"] == name]

    def upscaled(self, model: str, *options: str) -> bytes:
        self.run_program("oasis-infer", "in.mkv", "out.mkv", "--model", model, "--codec", "ffv1", "--precision", "fp32",
                         "--threads", "1", "--overwrite", *options)
        return subprocess.check_output(["ffmpeg", "-v", "error", "-i", "out.mkv", "-f", "md5", "-"], cwd=self.folder)

    def test_the_result_upscales_in_the_chunks_of_the_default_model(self) -> None:
        self.assertIn(SUGGESTION, self.train())
        self.make_clip("in.mkv", "testsrc2=size=32x24,noise=alls=30:allf=t", frames=25)
        tuned = self.upscaled("runs/finetune")
        self.assertNotEqual(tuned, self.upscaled("oasis-small-v3"))
        self.assertEqual(tuned, self.upscaled("runs/finetune", "--chunk", "21", "--overlap", "2"))
        self.assertNotEqual(tuned, self.upscaled("runs/finetune", "--chunk", "21", "--overlap", "5"))

    def test_a_models_overlap_must_fit_its_chunk(self) -> None:
        card = shutil.copytree(ROOT / "models/oasis-small-v3", self.folder / "model") / "model.yaml"
        text = card.read_text()
        for old, new in (("overlap: 2", "overlap: 11"), ("overlap: 2", "overlap: -1"), ("chunk: 21\n", "")):
            card.write_text(text.replace(old, new))
            said = self.run_program("oasis-infer", "held/b.mkv", "out.mkv", "--model", "model", status=2)
            self.assertIn("'overlap' needs 'chunk', and must be from 0 to half of it", said)

    def test_it_trains_on_pairs(self) -> None:
        self.make_clip("pairs/hq/a.mkv", "testsrc2=size=96x96")
        self.make_clip("pairs/lq/a.mkv", "testsrc2=size=96x96,scale=24:24")
        self.assertIn("pairs are not degraded", self.train("data.train=pairs"))
        self.assertEqual(len(self.logged("loss")), 2)

    def test_samples_do_not_depend_on_the_loader_threads(self) -> None:
        for threads in ("1", "16"):
            settings = [f"--set={key}" for key in ("data.train=my-videos", *SMALL, f"data.threads={threads}")]
            self.run_program("oasis-data", "pack", threads, "--config", "finetune.yaml", "--samples", "20", *settings)
        self.assertEqual((self.folder / "1/samples-000000.safetensors").read_bytes(),
                         (self.folder / "16/samples-000000.safetensors").read_bytes())

    def test_a_degradation_is_named_like_its_shipped_file(self) -> None:
        def samples(degradation: str) -> bytes:
            shutil.rmtree(self.folder / "packed", ignore_errors=True)
            settings = [f"--set={key}" for key in ("data.train=my-videos", *SMALL, f"degradation={degradation}")]
            self.run_program("oasis-data", "pack", "packed", "--config", "finetune.yaml", "--samples", "2", *settings)
            return (self.folder / "packed/samples-000000.safetensors").read_bytes()

        (self.folder / "light").mkdir()  # A folder of that name is no degradation.
        files = sorted((ROOT / "configs/degrade").glob("*.yaml"))
        by_name = [samples(file.stem) for file in files]
        self.assertEqual(by_name, [samples(str(file)) for file in files])
        self.assertEqual(len(set(by_name)), len(files))
        shutil.copy(ROOT / "configs/degrade/light.yaml", self.folder / "realbasicvsr")  # The user's own file wins.
        self.assertEqual(samples("realbasicvsr"), samples("light.yaml"))
        self.assertIn("one of: bicubic, finetune, light, realbasicvsr, stage1, stage2",
                      self.train("degradation=lihgt", status=2))

    def test_scoring_the_start_does_not_change_training(self) -> None:
        self.train(VALIDATED)
        self.train("output=plain")
        self.assertEqual([step for step, _ in self.logged("validation/psnr_y")], [0, 2])
        self.assertEqual(self.logged("loss"), self.logged("loss", "plain"))
        for part in ("dit.safetensors", "decoder.safetensors"):
            self.assertEqual((self.run_folder / "model" / part).read_bytes(), (self.folder / "plain/model" / part).read_bytes())

    def test_a_worse_model_is_not_recommended_even_after_a_resume(self) -> None:
        for steps in (2, 3):
            said = self.train(VALIDATED, "optimizer.lr=0.02", f"train.steps={steps}")
            self.assertRegex(said, "warning: the trained model does not beat its start model")
            self.assertNotIn(SUGGESTION, said)
        self.assertEqual([step for step, _ in self.logged("validation/psnr_y")], [0, 2, 3])

    def test_a_better_model_is_recommended(self) -> None:
        # The validation clip continues the training clip, so a few steps improve its score.
        self.make_clip("later/b.mkv", "testsrc2=size=96x96,trim=start_frame=9")
        said = self.train("data.validation=later", "train.steps=6", "degradation=bicubic", "optimizer.ema=off", "precision=fp32")
        self.assertIn("the trained model beats its start model", said)
        self.assertIn(f"{SUGGESTION}/model", said)

    def test_a_restart_before_the_first_checkpoint_scores_the_start_once(self) -> None:
        self.train(VALIDATED)
        for name in ("checkpoints", "model", "best"):
            shutil.rmtree(self.run_folder / name)
        self.train(VALIDATED)
        self.assertEqual([step for step, _ in self.logged("validation/psnr_y")], [0, 2])
