"""scripts/round_trip with the real programs."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class RoundTrip(unittest.TestCase):
    def test_a_row_has_the_mean_and_the_worst_gain_of_each_degradation(self) -> None:
        videos = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(ROOT / "samples/test/hq/dogs.mp4", videos)
        subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-f", "lavfi", "-i", "testsrc2=size=320x256", "-frames:v", "5",
                        videos / "pattern.mp4"], check=True)
        table = subprocess.check_output([ROOT / "scripts/round_trip", videos, "bicubic", "oasis-small-v3"], text=True)
        bicubic, model = ([float(cell) for cell in row.split("|")[2:-1]] for row in table.splitlines()[2:])
        self.assertEqual(bicubic, [0] * 6)
        self.assertEqual(len(model), 6)
        for mean, worst in zip(model[::2], model[1::2]):
            self.assertGreater(mean, worst)
            self.assertGreater(worst, 0)  # this model beats bicubic on both clips
