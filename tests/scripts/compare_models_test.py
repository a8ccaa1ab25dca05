"""scripts/compare_models with the real programs, except for the metrics that need a download."""

import subprocess
from pathlib import Path

from programs import ROOT, ProgramTest, forking_environment

CLIP = ROOT / "samples/test/hq/dogs.mp4"
EVAL = """
if [ "$4" = lpips_vgg,dists ]; then
  until [ "$1" = --csv ]; do shift; done
  printf '%s\\n' clip,dists,lpips_vgg clean-0,0.1,0.5 poor-0,0.2,0.7 mean,9,9 > "$2"
  exit
fi"""


class CompareModels(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.out = self.folder / "out"
        self.wrap_program("oasis-infer")
        self.wrap_program("oasis-eval", EVAL)

    def compare(self, clip: Path | str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([ROOT / "scripts/compare_models", self.out, clip, "--models", "bicubic"], check=False,
                              env=forking_environment("ffmpeg") | {"OASIS_BIN_DIR": f"{self.folder}/bin"},
                              capture_output=True, text=True)

    def test_a_row_has_the_means_over_the_degradations(self) -> None:
        result = self.compare(f"{CLIP}:512")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertEqual(sorted(clip.stem for clip in self.out.glob("model0/*.mkv")), ["clean-0", "noisy-0", "poor-0", "web-0"])
        model, psnr, lpips, dists = result.stdout.splitlines()[2].strip("| ").split(" | ")[:4]
        self.assertEqual((model, lpips, dists), ("`bicubic`", "0.600", "0.150"))
        self.run_program("oasis-eval", "out/model0", "out/hq", "--metrics", "psnr_y")
        self.assertRegex(self.printed, rf"(?i)mean.*\s{psnr}\b")
        clean, web, noisy, poor = map(float, result.stdout.splitlines()[-1].strip("| ").split(" | ")[1:])
        self.assertAlmostEqual((clean + web + noisy + poor) / 4, float(psnr), delta=0.006)
        self.assertGreater(clean, poor)

    def test_errors_say_what_to_do(self) -> None:
        self.assertIn("append the width", self.compare(CLIP).stderr)
        self.out.mkdir()
        self.assertIn("choose a new folder", self.compare(f"{CLIP}:512").stderr)
