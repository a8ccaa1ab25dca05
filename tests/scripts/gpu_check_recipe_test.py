"""The steps of scripts/gpu_check that run the README's commands, with the real programs on the CPU."""

import contextlib
import json
import os
import sys
import tempfile
from pathlib import Path

from programs import LAUNCHERS, ROOT, ProgramTest, forking_environment

sys.path.insert(1, str(ROOT / "scripts"))
from checks.check import run_check  # noqa: E402
from checks.machine import Machine  # noqa: E402
from checks.plan import decide, select  # noqa: E402
from checks.runner import Runner  # noqa: E402
from checks.steps import default_steps  # noqa: E402
from checks.tools import MEDIA  # noqa: E402

SHORTER = {"oasis-train": "--set precision=fp32 --set loss.warp=off --set loss.flow=off --set loss.lpips=off", "oasis-infer": "--frames 0:5"}


class ShortRunner(Runner):
    def execute(self, words: list[str], environment: dict[str, str], log: int) -> int:
        return super().execute(words + SHORTER.get(Path(words[0]).name, "").split(), environment, log)


class Recipe(ProgramTest):
    def test_both_stages_run_and_the_report_has_their_times(self) -> None:
        os.environ.update(forking_environment("ffmpeg", *(f"oasis-{name}" for name in "convert infer route train".split())))
        self.enterContext(contextlib.chdir(ROOT))
        out = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="recipe {steps} ")))
        machine = Machine((), ram=50, disk=100, tools=frozenset({MEDIA}))
        plan = decide(select(default_steps(machine, peers=False), ["upscale", "stage2", "route"]), machine, {})
        self.assertEqual(run_check(plan, machine, "small sizes", LAUNCHERS, out, ShortRunner), 0, (out / "log.txt").read_text())

        results = json.loads((out / "results.json").read_text())
        self.assertEqual([results[name]["step"] for name in ("stage1", "resume", "stage2")], [14, 15, 2])
        self.assertGreaterEqual(results["stage1"]["checkpoint_seconds"], 0)
        self.assertRegex((out / "report.txt").read_text(), r"\| a step of stage1.yaml, s \| nano, 5 frames of 64x64 \| \d")
