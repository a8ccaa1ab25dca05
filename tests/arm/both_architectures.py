"""Compares the programs for ARM with those for x86-64. scripts/test_arm runs this.

    both_architectures.py X86_BIN ARM_BIN EMULATOR...
"""

import csv
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
X86, ARM, EMULATOR = Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve(), sys.argv[3:]


class BothArchitectures(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def call(self, *command: str) -> bytes:
        result = subprocess.run(command, cwd=self.folder, stdin=subprocess.DEVNULL, capture_output=True)
        self.assertEqual(result.returncode, 0, result.stderr.decode(errors="replace"))
        return result.stdout

    def program(self, folder: Path, name: str, *arguments: str) -> None:
        self.call(*(EMULATOR if folder == ARM else []), str(folder / name), "--device", "cpu", *arguments)

    def make_clip(self, frames: int, side: int) -> None:
        self.call("ffmpeg", "-i", str(REPOSITORY / "samples/sample.mp4"), "-an", "-frames:v", str(frames),
                  "-vf", f"crop={side}:{side}", "-c:v", "ffv1", "in.mkv")

    def train(self, folder: Path, output: str, steps: int) -> list[float]:
        """Trains or resumes up to `steps`, and returns the losses of the whole run."""
        settings = {
            "output": output, "start": REPOSITORY / "models/oasis-tiny", "precision": "fp32", "degradation": "bicubic",
            "data.train": "in.mkv", "data.width": 64, "data.height": 64, "train.steps": steps,
            "optimizer.warmup": 1, "optimizer.schedule": "constant",
        }
        self.program(folder, "oasis-train", "--config", str(REPOSITORY / "configs/nano-stage1.yaml"), "--resume", "auto",
                     *(f"--set={key}={value}" for key, value in settings.items()))
        with open(self.folder / output / "log.csv", newline="") as log:
            return [float(row["value"]) for row in csv.DictReader(log) if row["name"] == "loss"]

    def test_a_run_moves_to_arm_and_back(self) -> None:
        self.make_clip(frames=9, side=128)
        expected = self.train(X86, "unmoved", steps=6)
        self.train(X86, "moved", steps=2)
        on_arm = self.train(ARM, "moved", steps=4)
        losses = self.train(X86, "moved", steps=6)
        self.assertEqual((len(expected), len(losses)), (6, 6))
        self.assertEqual(losses[:4], expected[:2] + on_arm[2:], "a run started again instead of resuming")
        for loss, wanted in zip(losses, expected):
            self.assertAlmostEqual(loss, wanted, delta=1e-3 * wanted)

    def test_both_upscale_alike(self) -> None:
        self.make_clip(frames=5, side=32)
        videos = []
        for folder in (X86, ARM):
            self.program(folder, "oasis-infer", "in.mkv", "out.mkv", "--overwrite", "--model", "oasis-small-v3",
                         "--precision", "fp32", "--codec", "ffv1")
            videos.append(self.call("ffmpeg", "-i", "out.mkv", "-f", "rawvideo", "-pix_fmt", "yuv444p", "-"))
        self.assertEqual([len(video) for video in videos], [5 * 128 * 128 * 3] * 2)
        self.assertLessEqual(max(abs(a - b) for a, b in zip(*videos)), 1)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
