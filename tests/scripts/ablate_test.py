"""scripts/ablate on the real programs, with runs of one step."""

import re
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SETTINGS = ["data.train=train.mkv", "data.width=64", "data.height=64", "data.frames=5", "train.validation_frames=5",
            "train.steps=1", "batch.global=1", "batch.micro=1", "projector_init_samples=2", "precision=fp32",
            "optimizer.warmup=0"]


def patterns(head_map: Path) -> list[str]:
    return re.findall(r"global|intra|window", head_map.read_text().split("layers:")[1].split("scores:")[0])[:24]


class Ablate(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, source in (("train.mkv", "testsrc2=size=96x96"), ("hq/a.mkv", "testsrc=size=64x64"),
                             ("lq/a.mkv", "testsrc=size=64x64,scale=16:16")):
            (self.folder / name).parent.mkdir(exist_ok=True)
            subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-f", "lavfi", "-i", source, "-frames:v", "9",
                            "-c:v", "ffv1", name], cwd=self.folder, check=True)

    def ablate(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        settings = [word for each in SETTINGS for word in ("--set", each)]
        return subprocess.run([ROOT / "scripts/ablate", "out", *arguments, "--hq", "hq", "--lq", "lq", "--seeds", "2",
                               "--time", "16x16x5", "--threads", "1", *settings],
                              cwd=self.folder, capture_output=True, text=True, check=False)

    def test_trains_shuffles_chains_and_resumes(self) -> None:
        variants = ["ablation/mini/routed", "ablation/mini/routed:shuffled",
                    "ablation/mini/both-stages-first+ablation/mini/both-stages"]
        first = self.ablate(*variants)
        self.assertEqual(first.returncode, 0, first.stderr)
        for name in ("routed", "routed-shuffled", "both-stages"):
            self.assertRegex(first.stdout, rf"\| {name}( \| [\d.-]+ ± [\d.]+){{5}} \|")
        self.assertNotRegex(first.stdout, r"\| routed \| [\d.]+ ± 0\.000 ")

        out = self.folder / "out"
        routed, shuffled = (patterns(out / name / "seed0/last/model/head_map.yaml") for name in ("routed", "routed-shuffled"))
        self.assertNotEqual(routed, shuffled)
        self.assertEqual(sorted(routed), sorted(shuffled))
        self.assertIn("start: out/both-stages/seed1/part1/model", first.stderr)

        again = self.ablate(*variants)
        self.assertEqual((again.stdout, again.stderr), (first.stdout, ""))
        other = self.ablate(*variants, "--set", "optimizer.lr=1e-5")
        self.assertIn("trained with other options", other.stderr)

    def test_a_shuffled_variant_needs_its_original(self) -> None:
        self.assertIn("needs an earlier variant", self.ablate("ablation/mini/routed:shuffled").stderr)
