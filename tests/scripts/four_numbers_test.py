"""One oasis-eval command downloads stand-ins for its weights from a loopback server, and scores."""

import functools
import hashlib
import http.server
import json
import os
import subprocess
import sys
import threading
from unittest import mock

from programs import ROOT, ProgramTest

ENTRIES = {"dover": "DOVER*", "lpips-alex": "*alex*", "raft": "raft-things*"}


class FourNumbers(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.weights = self.folder / "weights"
        subprocess.run([sys.executable, ROOT / "tests/mock_cuda/zero_weights", self.weights], check=True)
        self.ffmpeg(*"-f lavfi -i testsrc2=s=128x128:d=0.08 gt.mp4 -vf gblur out.mp4".split())
        self.enterContext(mock.patch.dict(os.environ, XDG_CONFIG_HOME=str(self.folder), OASIS_MODELS_DIR=str(self.folder / "models"),
                                          OASIS_DOWNLOADS_DIR=str(self.folder / "downloads"), no_proxy="127.0.0.1"))

    def serve_weights(self) -> None:
        handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(self.weights))
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), handler))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        entries = {name: {"summary": "zeros", "author": "nobody", "licence": "none", "files": [
            {"name": file.name, "sha256": hashlib.sha256(file.read_bytes()).hexdigest(),
             "from": f"http://127.0.0.1:{server.server_port}/{file.name}"} for file in self.weights.glob(pattern)]}
            for name, pattern in ENTRIES.items()}
        (self.folder / "oasis").mkdir()
        (self.folder / "oasis/catalogue.yaml").write_text(json.dumps({"weights": entries}))

    def score(self, options: str, status: int = 0) -> list[str]:
        """Returns the keys of the scores, in the order of their columns."""
        self.said = self.run_program("oasis-eval", "out.mp4", "gt.mp4", *options.split(), "--json", status=status)
        self.result = json.loads(self.printed)
        return [column["key"] for column in self.result["metrics"] if column["key"] in self.result["means"]]

    def test_a_failed_download_cancels_nothing_and_the_next_command_gives_all_four(self) -> None:
        self.serve_weights()
        options = "--metrics psnr,lpips,dover,ewarp --download-weights --protocol dove"
        absent = (self.weights / "DOVER.safetensors").rename(self.folder / "absent")
        self.assertEqual(self.score(options, status=1), ["psnr_rgb", "lpips", "ewarp"])
        absent.rename(self.weights / "DOVER.safetensors")
        keys = self.score(options)
        self.assertEqual(keys[:3] + keys[-2:], ["psnr_rgb", "lpips", "dover", "dover_no_antialias", "ewarp"])
        self.assertIn("inference", self.result["metrics"][-2]["definition"])
        self.assertEqual(self.result["deviations"], [])

    def test_only_the_default_metrics_of_plain_get_dis_flow(self) -> None:
        self.assertEqual(self.score("")[-1], "ewarp_dis")
        self.assertNotIn("ewarp_dis", self.score("--protocol dove"))
        self.assertEqual(self.score("--metrics psnr,ewarp", status=1), ["psnr_rgb"])
        self.assertIn("--flow dis", self.said)

    def test_other_weights_are_accepted_as_a_deviation(self) -> None:
        self.assertEqual(self.score("--metrics ewarp --protocol dove --weights weights"), ["ewarp"])
        self.assertRegex(self.said, "warning: .*raft-things.safetensors")
        self.assertEqual(self.result["deviations"], ["raft-things.safetensors is not the published weight file"])
