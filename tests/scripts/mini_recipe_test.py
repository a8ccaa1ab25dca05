"""The paper's recipe in miniature: mini-stage1.yaml trains from wan-mini, on small crops of the sample clips."""

import csv
import hashlib
import os
import re
import shutil
from pathlib import Path
from unittest import mock

from programs import ROOT, ProgramTest, settings

BASE = ROOT / "models/wan-mini"
PAIR = ROOT / "samples/test"
RUN = ("train.steps=60", "batch.global=4", "batch.micro=4", "data.train=packed", "routing_samples=4")


def fingerprint(folder: Path) -> dict[str, str]:
    return {path.name: hashlib.sha256(path.read_bytes()).hexdigest() for path in folder.iterdir()}


def disable_dit(model: Path) -> None:
    """With sigma 0, eq. 4 returns the projector's latent."""
    card = model / "model.yaml"
    card.write_text(card.read_text().replace("sigma: 0.799", "sigma: 0"))


class MiniRecipe(ProgramTest):
    bicubic_score: float | None = None

    def train(self, output: str | Path, *more: str, status: int = 0) -> str:
        small = settings(f"output={output}", f"data.train={ROOT / 'samples/train'}", "data.width=64", "data.height=64",
                         "data.frames=5", "precision=fp32", *more)
        return self.run_program("oasis-train", "--config", "mini-stage1.yaml", "--threads", "1", *small, status=status)

    def psnr(self, model: str, lq: str | Path = PAIR / "lq/dogs.mp4") -> float:
        """Returns the PSNR-Y on the sample pair, in dB. An empty `model` selects the offline default."""
        choice = ["--model", model] if model else ["--offline"]
        self.upscaled(lq, *choice, "--frames", "0:9")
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
        self.run_program("oasis-data", "pack", "packed", "--config", "mini-stage1.yaml", "--samples", "40", *settings(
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
        self.ffmpeg("-i", PAIR / "hq/dogs.mp4", "-s", "128x96", "-c:v", "ffv1", "clean.mkv")
        # oasis-small-v3 was neither trained nor tuned on this clip. It gains 1.65 and 0.91 dB.
        self.assertGreater(self.psnr("", "clean.mkv"), self.psnr("bicubic", "clean.mkv") + 1.2)
        degraded = self.psnr("")
        self.assertGreater(degraded, self.bicubic_psnr() + 0.5)
        # Its DiT is what restores degraded input, as the README's image shows.
        disable_dit(shutil.copytree(ROOT / "models/oasis-small-v3", self.folder / "without_dit"))
        self.assertGreater(degraded, self.psnr("without_dit") + 0.4)

    def test_a_preview_leaves_out_the_untrained_base(self) -> None:
        self.enterContext(mock.patch.dict(os.environ, OASIS_MODELS_DIR=str(self.folder / "none")))
        self.make_clip("in.mkv", "testsrc2=size=32x24")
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
        # The clip is larger than the model's tile of 64x64 pixels, and longer than its chunk of 9 frames.
        self.make_clip("in.mkv", f"movie='{PAIR}/lq/dogs.mp4',crop=96:64", frames=10)
        clip = ("in.mkv", "--model", "wan-mini")
        default = self.upscaled(*clip)
        self.assertEqual(default, self.upscaled(*clip, "--chunk", "9", "--overlap", "2"))
        self.assertNotEqual(default, self.upscaled(*clip, "--chunk", "13"))
        self.assertNotEqual(default, self.upscaled(*clip, "--tile", "512x384"))
