"""models/oasis-mini/table, on a folder like that of scripts/evaluate_tiny whose figures are known."""

import json
import subprocess
from collections.abc import Callable
from itertools import accumulate

from programs import ROOT, ProgramTest, forking_environment

TABLE = ROOT / "models/oasis-mini/table"
# The width is not a multiple of the grid's period, so the grid's phases have unequal numbers of columns.
WIDTH, HEIGHT = 56, 8

Luma = Callable[[int, int], int]  # maps a column and a row to a luma value


class MiniTable(ProgramTest):
    def write_clip(self, folder: str, luma: Luma) -> None:
        """Writes ten frames. The frames that the table must not read are black."""
        frame = bytes(luma(x, y) for y in range(HEIGHT) for x in range(WIDTH))
        video = b"".join(frame if number in (2, 9) else bytes(len(frame)) for number in range(10))
        self.write_video(f"{folder}/clip.mkv", video)

    def write_video(self, name: str, video: bytes) -> None:
        (self.folder / name).parent.mkdir(parents=True)
        self.ffmpeg("-f", "rawvideo", "-pix_fmt", "gray", "-s", f"{WIDTH}x{HEIGHT}", "-i", "-", "-c:v", "ffv1", "-pix_fmt", "bgr0", name,
                    data=video)

    def write_sampling(self, name: str, luma: Luma | None = None, **means: float) -> None:
        results = self.folder / "scores" / f"{name}.json"
        results.parent.mkdir(parents=True, exist_ok=True)
        results.write_text(json.dumps({"means": means, "clips": [{"name": "clip", "width": WIDTH, "height": HEIGHT}]}))
        if luma:
            self.write_clip(f"upscaled/{name}", luma)

    def table(self) -> subprocess.CompletedProcess[str]:
        return subprocess.run([TABLE, self.folder], env=forking_environment("ffmpeg"), capture_output=True, text=True, check=False)

    def test_gives_the_known_figures(self) -> None:
        for seed, (bicubic, model) in enumerate([(20.0, 20.5), (30.0, 30.7)]):
            self.write_sampling(f"bicubic/stage1/seed{seed}", lambda x, y: x + 9 * y, psnr_y=bicubic)
            # Every 16 columns have one step of 17 and fifteen steps of 1, so the mean step is 2.
            self.write_sampling(f"model/stage1/seed{seed}", lambda x, y: x + 16 * (x // 16), psnr_y=model)
        # Stripes of contrast c have a Laplacian of 2c in either direction, and a ramp has none.
        self.write_clip("sets/clean/hq", lambda x, y: 100 * (x % 2))
        self.write_sampling("bicubic/clean/seed0", lambda x, y: 2 * x + 3 * y, psnr_y=31.0)
        self.write_sampling("model/clean/seed0", lambda x, y: 40 * (y % 2), psnr_y=30.0)
        self.write_sampling("model/still/seed0", luma_pulse=0.9, luma_pulse_p4=0.25)
        # The brightness steps at chunk boundaries have a mean of 8. The largest single step is elsewhere.
        levels = accumulate([2, 2, 12, 2, 2, 2, 6, 2, 2, 2, 2, 2, 2, -10], initial=100)
        self.write_video("upscaled/model/still/seed0/clip.mkv", b"".join(bytes([level]) * WIDTH * HEIGHT for level in levels))
        *rows, jump = self.table().stdout.splitlines()
        self.assertEqual(rows, [
            "| | bicubic | model |",
            "|---|---|---|",
            "| PSNR-Y gain, stage 1 (dB) | +0.00 ± 0.00 | +0.60 ± 0.14 |",
            "| PSNR-Y gain, stage 2 (dB) | not measured | not measured |",
            "| PSNR-Y gain, clean input (dB) | +0.00 | -1.00 |",
            "| Sharpness, clean input | 0.00 | 0.40 |",
            "| Grid | 1.00 ± 0.00 | 8.50 ± 0.00 |",
            "| Flicker every fourth frame | not measured | 0.25 |"])
        self.assertAlmostEqual(float(jump.split("|")[3]), 8, delta=0.05)  # ffmpeg may widen 8 bits by 256 or by 257

    def test_says_how_to_make_what_is_missing(self) -> None:
        self.assertIn("has no scores: run scripts/evaluate_tiny", self.table().stderr)
        self.write_sampling("bicubic/stage1/seed0", psnr_y=20.0)
        without_videos = self.table()
        self.assertEqual(without_videos.returncode, 1)
        self.assertIn("seed0/clip.mkv: run scripts/evaluate_tiny --keep", without_videos.stderr)
