"""Artefacts of the offline default that no score shows, on generated inputs. Errors are in 8-bit code values.

Each test also runs a model that is known to have the artefact, and so shows that it would be found.
"""

import itertools
import math
from collections.abc import Callable
from pathlib import Path

from programs import ROOT, ProgramTest

OPTIONS = ["--offline", "--no-reuse", "--precision", "fp32", "--threads", "1", "--codec", "ffv1", "--overwrite"]
EXACT = "flags=area+accurate_rnd+full_chroma_int"
WIDTH, HEIGHT = 96, 64
SLIDE = ("drawtext=text=Results:fontsize=15:x=5:y=5:fontcolor=0x8c1414,"
         "drawtext=text=42 runs in May:fontsize=10:x=5:y=26")


def split(data: bytes, size: int) -> list[bytes]:
    return [data[first:first + size] for first in range(0, len(data), size)]


def plain(colour: str, frames: int = 13, size: str = f"{WIDTH}x{HEIGHT}") -> str:
    return f"color={colour}:s={size}:r=25,trim=end_frame={frames}"


class Picture(ProgramTest):
    def read(self, path: Path, filters: str = "null", pixels: str = "rgb24") -> bytes:
        return self.ffmpeg("-threads", "1", "-i", path, "-vf", f"{filters},scale={EXACT}", "-f", "rawvideo", "-pix_fmt", pixels, "-")

    def generate(self, graph: str, name: str = "in") -> Path:
        path = self.folder / f"{name}.mkv"
        self.ffmpeg("-filter_complex", graph, "-pix_fmt", "yuv420p", "-c:v", "ffv1", path)
        return path

    def upscale(self, path: Path, model: str) -> Path:
        """An empty `model` selects the offline default."""
        out = path.with_name(f"{path.stem}-x4.mkv")
        choice = ["--model", model] if model else []
        self.run_program("oasis-infer", path, out, *OPTIONS, *choice)
        return out

    def assert_within(self, limit: float, measure: Callable[[str], float], faulty: str = "oasis-small") -> None:
        """The default's error is within `limit`, and that of the model `faulty` is not."""
        ours, theirs = measure(""), measure(faulty)
        print(f"{self.id().rpartition('.')[2]}: default {ours:.1f}, limit {limit}, {faulty} {theirs:.1f}")
        self.assertLessEqual(ours, limit)
        self.assertGreater(theirs, limit, f"the test does not catch {faulty}")

    def assert_no_ghost(self, graph: str) -> None:
        """Where an input frame is flat for four pixels around, the output must have its colour."""
        path = self.generate(graph)
        wider, narrower = ",".join(["dilation"] * 4), ",".join(["erosion"] * 4)
        contrast = self.read(path, f"format=gbrp,split[a][b];[a]{wider}[c];[b]{narrower}[d];[c][d]blend=all_mode=difference")
        before = self.read(path)
        flat = [first for first in range(0, len(before), 3) if max(contrast[first:first + 3]) < 5]
        self.assertGreater(len(flat), len(before) / 3 / 2)

        def ghost(model: str) -> float:
            after = self.read(self.upscale(path, model), f"scale=iw/4:ih/4:{EXACT}")
            self.assertEqual(len(before), len(after))
            return max(abs(before[i] - after[i]) for first in flat for i in range(first, first + 3))

        self.assert_within(10, ghost)

    def test_flat_colours_stay_flat(self) -> None:
        frames = b"".join(bytes(colour) * 32 * 32 * 5 for colour in itertools.product((0, 85, 170, 255), repeat=3))
        path = self.folder / "cube.mkv"
        self.ffmpeg("-f", "rawvideo", "-pix_fmt", "rgb24", "-s", "32x32", "-i", "-", "-pix_fmt", "yuv420p", "-c:v", "ffv1",
                    path, data=frames)

        def pattern(model: str) -> float:
            lumas = split(self.read(self.upscale(path, model), "crop=96:96", "gray"), 96 * 96)
            self.assertEqual(len(lumas), 64 * 5)
            return max(max(luma) - min(luma) for luma in lumas)

        self.assert_within(6, pattern)

    def test_a_moving_coloured_figure_has_no_double(self) -> None:
        figure = plain("0x2850dc", size="16x28") + ",drawbox=0:16:16:12:0xf07814:fill,drawbox=t=1"
        self.assert_no_ghost(f"{plain('0xb4e68c')}[a];{figure}[b];[a][b]overlay=2+12*floor(n/2):10+n")

    def test_a_flash_does_not_show_its_neighbours(self) -> None:
        scene = plain("0x305070") + ",drawbox=12:10:30:22:0xe02828:fill,drawbox=56:30:26:24:0x28c850:fill"
        self.assert_no_ghost(f"{scene},drawbox=c=white:t=fill:enable='eq(n,3)',drawbox=c=black:t=fill:enable='eq(n,9)'")

    def test_an_undetected_cut_does_not_show_the_other_shot(self) -> None:
        def bars(enable: str, *boxes: str) -> str:
            return "".join(f",drawbox={box}:fill:enable='{enable}'" for box in boxes)

        # Both shots have the same histogram.
        self.assert_no_ghost(plain("0xf0f0e6") + bars("lt(n,6)", "8:8:16:22:0xc81e96", "66:36:22:18:0x14a0b4")
                             + bars("gte(n,6)", "70:6:16:22:0xc81e96", "14:40:22:18:0x14a0b4"))

    def test_a_subtitle_does_not_show_before_or_after_its_time(self) -> None:
        self.assert_no_ghost(plain("0x283c64") + ",drawtext=text=Next stop:fontsize=16:x=8:y=40:fontcolor=yellow"
                             ":borderw=1:enable='between(n,3,9)'")

    def test_text_stands_still_beside_a_moving_cursor(self) -> None:
        path = self.generate(f"{plain('white', 16)},{SLIDE}[a];{plain('black', 16, '4x6')}[b];[a][b]overlay=6+5*n:54")

        def shimmer(model: str) -> float:
            frames = split(self.read(self.upscale(path, model), "crop=iw:160:0:0", "gray"), 4 * WIDTH * 160)
            self.assertGreater(max(frames[0]) - min(frames[0]), 128)
            return max(abs(a - b) for pair in itertools.pairwise(frames) for a, b in zip(*pair))

        self.assert_within(6, shimmer)

    def test_a_soft_original_is_not_oversharpened(self) -> None:
        clip = ROOT / "samples/test/hq/dogs.mp4"
        original = self.generate(f"movie='{clip}',trim=end_frame=5,crop=384:256,gblur=sigma=2:steps=3", "original")
        small = self.generate(f"movie='{original}',scale={WIDTH}:{HEIGHT}")
        truth = self.read(original, pixels="gray")

        def error(model: str) -> float:
            return math.dist(truth, self.read(self.upscale(small, model), pixels="gray"))

        # The original is so blurred that bicubic is nearly exact. The limit is in dB below it.
        bicubic = error("bicubic")
        self.assert_within(3, lambda model: 20 * math.log10(error(model) / bicubic), faulty="oasis-small-v2")

    def test_a_shifted_crop_gives_the_same_pixels(self) -> None:
        scene = "testsrc2=size=400x272:rate=25,trim=end_frame=5,gblur=sigma=3,scale=100:68:flags=area"
        whole_input, part_input = self.generate(scene, "whole"), self.generate(f"{scene},crop=96:64:2:2", "part")

        def grid(model: str) -> float:
            whole = self.read(self.upscale(whole_input, model), "crop=320:192:40:40", "gray")
            part = self.read(self.upscale(part_input, model), "crop=320:192:32:32", "gray")
            self.assertEqual(len(whole), len(part))
            return math.dist(whole, part) / math.sqrt(len(whole))

        self.assert_within(1.5, grid)

    def test_noise_does_not_flicker(self) -> None:
        """Bicubic interpolation has none of the artefacts above, but must not pass for the default."""
        path = self.generate(f"{plain('gray', 9)},noise=alls=14:allf=t")

        def flicker(model: str) -> float:
            frames = split(self.read(self.upscale(path, model), pixels="gray"), 16 * WIDTH * HEIGHT)
            return max(math.dist(*pair) for pair in itertools.pairwise(frames)) / math.sqrt(len(frames[0]))

        self.assert_within(4, flicker, faulty="bicubic")
