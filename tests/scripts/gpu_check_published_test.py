"""The steps of `scripts/gpu_check --published`, with the real programs and stand-in weights from a local server."""

import contextlib
import json
import os
import sys
import tempfile
import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from programs import LAUNCHERS, ROOT, ProgramTest, forking_environment
from published_stand_ins import write_stand_ins

sys.path.insert(1, str(ROOT / "scripts"))
from checks.check import run_check  # noqa: E402
from checks.machine import Machine  # noqa: E402
from checks.plan import decide  # noqa: E402
from checks.published import LQ, TRUTH, missing_downloads, published_steps  # noqa: E402
from checks.runner import Runner  # noqa: E402

SHORTER = {"oasis-eval": "--frames 0:2", "oasis-route": "--count 2 --frames 5 --crop 64x64",
           "oasis-train": "--set data.width=64 --set data.height=64 --set data.frames=5 --set precision=fp32 "
                          "--set loss.warp=off --set loss.flow=off --set loss.lpips_frames=1"}


class ShortRunner(Runner):
    def execute(self, words: list[str], environment: dict[str, str], log: int) -> int:
        words = [word.replace("1024x576", "192x128") for word in words]  # the size of the training clip
        return super().execute(words + SHORTER.get(Path(words[0]).name, "").split(), environment, log)


class Published(ProgramTest):
    def test_all_steps_pass_but_the_one_whose_download_fails(self) -> None:
        os.environ.update(forking_environment("ffmpeg", *(f"oasis-{name}" for name in "convert eval infer models route train".split())))
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="published {weights} ")))
        self.enterContext(contextlib.chdir(folder))
        for name in ("served", "oasis", "samples/test/lq", "samples/test/hq"):
            (folder / name).mkdir(parents=True)
        (folder / "samples/train").symlink_to(ROOT / "samples/train")
        for clip, size in ((LQ, "32x32"), (TRUTH, "128x128")):
            self.ffmpeg("-i", ROOT / TRUTH, "-frames:v", "5", "-s", size, folder / clip)
        server = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory="served")))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        catalogue = write_stand_ins(LAUNCHERS, folder / "served", f"http://127.0.0.1:{server.server_port}", with_dover=False)
        (folder / "oasis/catalogue.yaml").write_text(catalogue)
        os.environ.update(XDG_CONFIG_HOME=str(folder), OASIS_MODELS_DIR=str(folder / "installed"), no_proxy="127.0.0.1",
                          OASIS_ASSUME_CPU_BF16="0")

        machine, out = Machine((), ram=50, disk=100), folder / "results"
        plan = decide(published_steps(machine), machine, missing_downloads(LAUNCHERS))
        self.assertEqual(run_check(plan, machine, "stand-ins", LAUNCHERS, out, ShortRunner), 1)

        steps = json.loads((out / "steps.json").read_text())
        self.assertEqual([step["name"] for step in steps if step["status"] != "passed"], ["dover"])
        self.assertEqual(list(missing_downloads(LAUNCHERS)), ["dover"])
        report = (out / "report.txt").read_text()
        for text in ("ground truth: lpips 0\n", "bicubic: ewarp ", "; bicubic: psnr_y ", "warning: the VAE's round trip", "LoRA", "404"):
            self.assertIn(text, report)
        self.assertRegex(report, "models.png shows .*flashvsr-plus-turbo")
        self.assertIn("global", (out / "head_map.yaml").read_text())
        self.assertGreater((out / "models.png").stat().st_size, 10_000)
