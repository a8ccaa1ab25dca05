"""scripts/ablate on the real programs, with runs of one step."""

import json
import os
import re
import subprocess
from pathlib import Path

from programs import ROOT, ProgramTest, settings

SETTINGS = ["data.train=train.mkv", "data.width=64", "data.height=64", "data.frames=5",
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
        self.wrap_program("oasis-eval")
        self.write_program("oasis-bench", BENCH)

    def script(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([ROOT / "scripts/ablate", "out", *arguments], cwd=self.folder, text=True,
                              env=os.environ | {"OASIS_BIN_DIR": "bin"}, capture_output=True, check=False)

    def ablate(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return self.script(*arguments, "--hq", "hq", "--lq", "lq", "--seeds", "2", "--threads", "1", *settings(*SETTINGS))

    def test_trains_shuffles_chains_and_resumes(self) -> None:
        # The real oasis-bench runs only once, because each call spends over a second on measuring the machine.
        self.wrap_program("oasis-bench", f"if [ -e timed ]; then {BENCH}; exit; fi; touch timed")
        variants = ["ablation/mini/routed", "ablation/mini/routed:shuffled",
                    "ablation/mini/both-stages-first+ablation/mini/both-stages", "--time", "16x16x5"]
        first = self.ablate(*variants)
        self.assertEqual(first.returncode, 0, first.stderr)
        table = (self.folder / "out/table.md").read_text()
        self.assertIn("| bicubic | routed | routed-shuffled | both-stages |", table)
        self.assertRegex(table, r"PSNR ↑ \|[^|]+(\|[^|]+ ± [^|]+){3}\|")
        self.assertIn("The DiT of both-stages takes 1.000 s", table)
        self.assertRegex(first.stdout, r"psnr_rgb +both-stages .* of 2 seeds")

        out = self.folder / "out"
        routed, shuffled = (patterns(out / name / "seed0/last/model/head_map.yaml") for name in ("routed", "routed-shuffled"))
        self.assertNotEqual(routed, shuffled)
        self.assertEqual(sorted(routed), sorted(shuffled))
        self.assertIn("start: out/both-stages/seed1/part1/model", first.stderr)

        again = self.ablate(*variants)
        self.assertEqual(again.stdout.split("The DiT")[0], first.stdout.split("The DiT")[0])
        self.assertNotIn("start:", again.stderr)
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
        self.assertNotIn("DiT", first.stdout)
        for name, old, new, message in (("parent.yaml", "e-6", "e-2", "optimizer.lr: 1.0e-6 -> 0.01"),
                                        ("degrade.yaml", "scale: 4, ", "", "degradation: degrade.yaml")):
            (self.folder / name).write_text(files[name].replace(old, new))
            edited = self.ablate("mine.yaml")
            self.assertEqual((edited.returncode, edited.stdout), (1, ""))
            self.assertIn(message, edited.stderr)
            (self.folder / name).write_text(files[name] + "# A comment changes nothing.\n")
        self.assertEqual(self.ablate("mine.yaml").stdout, first.stdout)
        # Up to version 0.15, a record had its values as typed, and only some of the defaults.
        record = self.folder / "out/mine/seed0/last.settings.json"
        stored = json.loads(record.read_text())
        del stored["optimizer.eps"], stored["optimizer.beta1"]
        stored["optimizer.lr"] = "0.000001"
        record.write_text(json.dumps(stored))
        self.assertEqual(self.ablate("mine.yaml").stdout, first.stdout)

    def test_variants_that_cannot_be_compared_are_refused_before_training(self) -> None:
        (self.folder / "scored.yaml").write_text("base: mini-stage1.yaml\nevaluation: {datasets: [.]}\n")
        self.assertIn("evaluation.datasets: not set -> [.]", self.script("mini-stage1", "scored.yaml").stderr)
        self.assertIn("pass --hq and --lq", self.script("mini-stage1").stderr)
        self.assertFalse((self.folder / "out").exists())

    def test_a_program_trains_without_the_test_clips_of_the_last_configuration(self) -> None:
        (self.folder / "scored.yaml").write_text("base: ablation/mini/baseline.yaml\nevaluation: {datasets: [set]}\n")
        (self.folder / "train.py").write_text("import os, sys\nos.execv('bin/mine', sys.argv)\n")
        for folder in ("videos", "set"):
            (self.folder / folder).mkdir()
        for source, target in (("hq", "set/hq"), ("lq", "set/lq"), ("train.mkv", "videos/train.mkv"), ("bin/oasis-train", "bin/mine")):
            (self.folder / source).rename(self.folder / target)
        (self.folder / "videos/leak.mkv").symlink_to("../set/hq/a.mkv")
        arguments = ("ablation/mini/baseline+scored.yaml", "--program", "train.py", "--seeds", "2", "--threads", "1",
                     *settings(*SETTINGS, "data.train=videos"))
        done = self.script(*arguments)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stdout, r"\nset +scored +[\d.]+ ± ")
        self.assertEqual(done.stderr.count("1 clip left out of training"), 4)

    def test_an_edited_script_is_refused_until_the_user_vouches_for_it(self) -> None:
        script, copy = self.folder / "train.py", self.folder / "out/study-script.py"
        arguments = "ablation/mini/baseline", "--program", "train.py"
        start = "import os, sys\ntrains = '--resume' in sys.argv\n"
        end = "os.execv('bin/oasis-train', sys.argv)\n"
        script.write_text(start + "if trains: sys.exit(7)\n" + end)
        self.assertEqual(self.ablate(*arguments).returncode, 7)  # This leaves no work to protect.

        script.write_text(start + "if 'seed=0' in sys.argv: print('# an edit', file=open(__file__, 'a'), flush=True)\n" + end)
        refused = self.ablate(*arguments)
        self.assertEqual(refused.returncode, 1, refused.stderr)
        self.assertIn("train.py has changed since it trained the runs in out", refused.stderr)
        self.assertEqual([run.parent.name for run in self.folder.glob("out/*/*/last")], ["seed0"])
        subprocess.run(refused.stderr.splitlines()[-1], shell=True, cwd=self.folder, check=True)
        self.assertEqual(self.ablate(*arguments).returncode, 0)
        self.assertIn("pass that script as --program", self.ablate(arguments[0]).stderr)

        # Up to version 0.16, only the runs had copies.
        earlier = copy.rename(self.folder / "out/baseline/seed1/last/script.py")
        text = script.read_text()
        script.write_text(text + "# another edit\n")
        self.assertIn(f"{earlier.relative_to(self.folder)} is the earlier text", self.ablate(*arguments).stderr)
        script.write_text(text)
        self.assertEqual(self.ablate(*arguments).returncode, 0)
