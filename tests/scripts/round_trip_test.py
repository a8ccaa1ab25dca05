"""scripts/round_trip with the real programs."""

import subprocess

from programs import ROOT, ProgramTest, forking_environment


class RoundTrip(ProgramTest):
    def test_a_row_has_the_mean_and_the_worst_gain_of_each_degradation(self) -> None:
        (self.folder / "dogs.mp4").symlink_to(ROOT / "samples/test/hq/dogs.mp4")
        self.ffmpeg("-f", "lavfi", "-i", "testsrc2=size=320x256", "-frames:v", "5", "pattern.mp4")
        table = subprocess.check_output([ROOT / "scripts/round_trip", self.folder, "bicubic", "oasis-small-v3"], text=True,
                                        env=forking_environment("oasis-infer", "oasis-eval", "ffmpeg"))
        bicubic, model = ([float(cell) for cell in row.split("|")[2:-1]] for row in table.splitlines()[2:])
        self.assertEqual(bicubic, [0] * 6)
        self.assertEqual(len(model), 6)
        for mean, worst in zip(model[::2], model[1::2]):
            self.assertGreater(mean, worst)
            self.assertGreater(worst, 0)  # this model beats bicubic on both clips
