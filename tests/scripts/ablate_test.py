"""scripts/ablate on the real programs, with runs of one step."""

import json
import os
import re
import runpy
import subprocess
from pathlib import Path

from programs import ROOT, ProgramTest, settings

SETTINGS = ["data.train=train.mkv", "data.width=64", "data.height=64", "data.frames=5", "train.validation_frames=5",
            "train.steps=1", "batch.global=1", "batch.micro=1", "projector_init_samples=2", "precision=fp32",
            "optimizer.warmup=0", "loss.lpips=off", "routing_samples=2", "data.ahead=1"]
BENCH = """echo '{"stages": [{"name": "dit", "median_seconds": 1}]}'"""


def patterns(head_map: Path) -> list[str]:
    return re.findall(r"global|intra|window", head_map.read_text().split("layers:")[1].split("scores:")[0])[:24]


class Ablate(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.make_clip("train.mkv", "testsrc2=size=96x96", frames=9)
        self.make_clip("hq/a.mkv", "testsrc=size=64x64", frames=9)
        self.make_clip("lq/a.mkv", "testsrc=size=64x64,scale=16:16", frames=9)
        self.wrap_program("oasis-train")
        self.wrap_program("oasis-models")
        self.write_program("oasis-bench", BENCH)

    def script(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([ROOT / "scripts/ablate", "out", *arguments, "--hq", "hq", "--lq", "lq"], cwd=self.folder, text=True,
                              env=os.environ | {"OASIS_BIN_DIR": "bin"}, capture_output=True, check=False)

    def ablate(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return self.script(*arguments, "--seeds", "2", "--time", "16x16x5", "--threads", "1", *settings(*SETTINGS))

    def test_trains_shuffles_chains_and_resumes(self) -> None:
        # The real oasis-bench runs only once, because each call spends over a second on measuring the machine.
        self.wrap_program("oasis-bench", f"if [ -e timed ]; then {BENCH}; exit; fi; touch timed")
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

    def test_an_edited_base_or_degradation_is_refused(self) -> None:
        files = {"mine.yaml": "base: parent.yaml\ndegradation: degrade.yaml\n",
                 "parent.yaml": "base: ablation/mini/baseline.yaml\noptimizer: {rate: 1.0e-6}\n",
                 "degrade.yaml": "degradation: {scale: 4, pipeline: [{op: resize_to_target}]}\n"}
        for name, text in files.items():
            (self.folder / name).write_text(text)
        first = self.ablate("mine.yaml")
        self.assertEqual(first.returncode, 0, first.stderr)
        self.assertIn("LPIPS is not scored", first.stderr)
        for name, old, new, message in (("parent.yaml", "e-6", "e-2", "optimizer.lr: 1.0e-6 -> 1.0e-2"),
                                        ("degrade.yaml", "scale: 4, ", "", "degradation: degrade.yaml")):
            (self.folder / name).write_text(files[name].replace(old, new))
            edited = self.ablate("mine.yaml")
            self.assertEqual((edited.returncode, edited.stdout), (1, ""))
            self.assertIn(message, edited.stderr)
            (self.folder / name).write_text(files[name] + "# A comment changes nothing.\n")
        self.assertEqual(self.ablate("mine.yaml").stdout, first.stdout)
        # Before version 0.5, a record had a default only if the configuration stated it.
        record = self.folder / "out/mine/seed0/last.settings.json"
        stored = json.loads(record.read_text())
        del stored["optimizer.eps"]
        record.write_text(json.dumps(stored))
        self.assertEqual(self.ablate("mine.yaml").stdout, first.stdout)

    def test_variants_with_other_crops_are_refused_before_training(self) -> None:
        self.assertIn("data.width: 128 -> 160", self.script("ablation/mini/baseline", "mini-stage1").stderr)
        self.assertFalse((self.folder / "out").exists())

    def test_differences_are_paired_by_seed(self) -> None:
        script = runpy.run_path(str(ROOT / "scripts/ablate"))
        for degrees, quantile in ((1, 12.706), (2, 4.303), (5, 2.571), (30, 2.042)):
            self.assertAlmostEqual(script["t_quantile"](degrees), quantile, delta=2e-3)
        results = {name: [{"psnr_y": psnr, "gain_db": 1, "lpips_vgg": psnr / 100} for psnr in scores]
                   for name, scores in (("a", (20, 25, 30)), ("b", (20.1, 25.2, 30.3)))}
        self.assertIn("| b - a | +0.200 ± 0.248 | +0.0020 ± 0.0025 |", script["table"](results))
