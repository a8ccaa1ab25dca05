"""The paper's recipe in miniature: mini-stage1.yaml trains from wan-mini, on small crops of the sample clips."""

import csv
import hashlib
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
BASE = ROOT / "models/wan-mini"
PROGRAMS = Path(os.environ["OASIS_BIN_DIR"])
PAIR = ROOT / "samples/test"
RUN = ("train.steps=160", "batch.global=4", "batch.micro=4", "data.train=packed")


def settings(*assignments: str) -> list[str]:
    return [word for each in assignments for word in ("--set", each)]


def fingerprint(folder: Path) -> dict[str, str]:
    return {path.name: hashlib.sha256(path.read_bytes()).hexdigest() for path in folder.iterdir()}


def disable_dit(model: Path) -> None:
    """With sigma 0, eq. 4 returns the projector's latent."""
    card = model / "model.yaml"
    card.write_text(card.read_text().replace("sigma: 0.799", "sigma: 0"))


class MiniRecipe(unittest.TestCase):
    bicubic_score: float | None = None

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_program(self, program: str, *arguments: str | Path, status: int = 0) -> str:
        finished = subprocess.run([PROGRAMS / program, *map(str, arguments)], cwd=self.folder, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertEqual(finished.returncode, status, finished.stdout)
        return finished.stdout

    def train(self, output: str | Path, *more: str, status: int = 0) -> str:
        small = settings(f"output={output}", f"data.train={ROOT / 'samples/train'}", "data.width=64", "data.height=64",
                         "data.frames=5", "precision=fp32", *more)
        return self.run_program("oasis-train", "--config", "mini-stage1.yaml", "--threads", "1", *small, status=status)

    def psnr(self, model: str, lq: str | Path = PAIR / "lq/dogs.mp4") -> float:
        """Returns the PSNR-Y on the sample pair, in dB. An empty `model` selects the offline default."""
        choice = ["--model", model] if model else ["--offline"]
        self.run_program("oasis-infer", lq, "out.mkv", *choice, "--frames", "0:9", "--codec", "ffv1",
                         "--precision", "fp32", "--threads", "1", "--overwrite")
        self.run_program("oasis-eval", "--output", "out.mkv", "--reference", PAIR / "hq/dogs.mp4", "--frames", "0:9",
                         "--metrics", "psnr_y", "--threads", "1", "--fresh", "--csv", "scores.csv")
        with (self.folder / "scores.csv").open() as scores:
            return float(next(csv.DictReader(scores))["psnr_y"])

    def bicubic_psnr(self) -> float:
        """Scores bicubic on the sample pair, once for all tests."""
        if MiniRecipe.bicubic_score is None:
            MiniRecipe.bicubic_score = self.psnr("bicubic")
        return MiniRecipe.bicubic_score

    def test_stage_1_trains_the_dit_and_beats_bicubic(self) -> None:
        self.run_program("oasis-data", "pack", "packed", "--config", "mini-stage1.yaml", "--samples", "96", *settings(
            f"data.train={ROOT / 'samples/train'}", "data.width=96", "data.height=96", "data.frames=5"))
        bundled = fingerprint(BASE)
        said = self.train("run", *RUN)
        self.assertEqual(fingerprint(BASE), bundled)
        self.assertGreater(float(re.findall(r"run/start: the projector .* fitted .*R2 ([\d.]+)", said)[0]), 0.9)
        heads = re.findall(r"global|intra|window", (self.folder / "run/model/head_map.yaml").read_text().split("layers:")[1])
        self.assertEqual((len(heads), heads.count("global")), (24, 10))

        # The projector learns too, so the run's DiT is exchanged for its start's to show what the DiT has learned.
        shutil.copytree(self.folder / "run/model", self.folder / "untrained_dit")
        shutil.copy(BASE / "dit.safetensors", self.folder / "untrained_dit")
        self.run_program("oasis-convert", "verify", "--update", "untrained_dit")
        trained, untrained_dit, bicubic = self.psnr("run/model"), self.psnr("untrained_dit"), self.bicubic_psnr()
        print(f"PSNR-Y {trained:.2f} dB; with the untrained DiT {untrained_dit:.2f} dB; bicubic {bicubic:.2f} dB")
        self.assertGreater(trained, bicubic)
        self.assertLess(untrained_dit, bicubic - 3)

    def test_the_bundled_result_beats_bicubic_with_the_bases_decoder(self) -> None:
        model = ROOT / "models/oasis-mini"
        self.run_program("oasis-convert", "verify", model)
        self.assertEqual(fingerprint(model)["decoder.safetensors"], fingerprint(BASE)["decoder.safetensors"])
        self.assertGreater(self.psnr("oasis-mini"), self.bicubic_psnr() + 0.4)

    def test_the_offline_default_beats_bicubic_on_clean_and_degraded_input(self) -> None:
        subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-i", PAIR / "hq/dogs.mp4", "-s", "128x96", "-c:v", "ffv1", "clean.mkv"],
                       cwd=self.folder, check=True)
        # oasis-small-v3 was neither trained nor tuned on this clip. It gains 1.65 and 0.91 dB.
        self.assertGreater(self.psnr("", "clean.mkv"), self.psnr("bicubic", "clean.mkv") + 1.2)
        self.assertGreater(self.psnr(""), self.bicubic_psnr() + 0.5)

    def test_the_defaults_dit_restores_degraded_input(self) -> None:
        """This is what the README's picture shows."""
        disable_dit(shutil.copytree(ROOT / "models/oasis-small-v3", self.folder / "without_dit"))
        self.assertGreater(self.psnr("oasis-small-v3"), self.psnr("without_dit") + 0.4)

    def test_a_preview_leaves_out_the_untrained_base(self) -> None:
        self.enterContext(mock.patch.dict(os.environ, OASIS_MODELS_DIR=str(self.folder / "none")))
        subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-f", "lavfi", "-i", "testsrc2=size=32x24:duration=0.2", "in.mkv"],
                       cwd=self.folder, check=True)
        self.run_program("oasis-infer", "in.mkv", "--preview", "--threads", "1")
        names = re.findall(r'"name": ?"([^"]+)"', (self.folder / "in.mkv.preview.html").read_text())
        self.assertNotIn("wan-mini", names)
        self.assertLessEqual({"bicubic", "oasis-student", "oasis-tiny", "oasis-mini"}, set(names))

    def test_training_never_writes_into_a_bundled_model(self) -> None:
        self.assertIn("bundled model", self.train(BASE / "run", status=2))
        self.assertIn("bundled model", self.run_program(
            "oasis-train", "--config", "mini-stage1.yaml", *settings(f"data.train={ROOT / 'samples/train'}"), "--ridge", "1",
            status=2))

    def test_the_models_chunk_and_tile_are_defaults(self) -> None:
        def frames(name: str, *options: str) -> bytes:
            self.run_program("oasis-infer", PAIR / "lq/dogs.mp4", name, "--model", "wan-mini", "--frames", "0:10",
                             "--codec", "ffv1", "--precision", "fp32", "--threads", "1", *options)
            return subprocess.check_output(["ffmpeg", "-v", "error", "-i", name, "-f", "md5", "-"], cwd=self.folder)

        default = frames("default.mkv")
        self.assertEqual(default, frames("named.mkv", "--chunk", "9", "--overlap", "2"))
        self.assertNotEqual(default, frames("long.mkv", "--chunk", "13"))
        self.assertNotEqual(default, frames("whole.mkv", "--tile", "512x384"))
