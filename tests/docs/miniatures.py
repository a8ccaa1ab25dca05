"""Miniatures of the files that the manual's commands name, and options that keep them quick.

As a program, `miniatures.py PROGRAM ARG...` runs one of the manual's commands with those options.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

from manual import ROOT, project_files

LOSSLESS = "-c:v ffv1"
QUARTER = "-vf scale=iw/4:ih/4"
TONE = "-map 0"

# Name, size, number of frames, further FFmpeg options.
CLIPS = [
    ("in.mp4", "32x24", 5, f"{TONE} -c:a aac"),
    ("original.mp4", "128x96", 5, ""),
    ("videos/a.mp4", "96x96", 17, ""),
    ("clips/a.mp4", "32x24", 2, ""),
    ("clips/more/b.avi", "32x24", 2, ""),
    ("scenes.mkv", "32x24", 16, f"-vf hue=h=180:b=4:enable=gte(n\\,8) {LOSSLESS}"),
    ("dvd.vob", "64x48", 2, f"{TONE} -c:a ac3 -c:v mpeg2video -aspect 16:9"),
    ("hdr.mkv", "32x24", 2, "-vf format=yuv420p10le,setparams=color_primaries=bt2020:"
                            f"color_trc=smpte2084:colorspace=bt2020nc {LOSSLESS}"),
    ("frames/%03d.png", "32x24", 2, ""),
    ("photos/cat.jpg", "32x24", 1, ""),
    ("photos/dog.png", "24x32", 1, ""),
    ("hq/a.mkv", "64x64", 2, LOSSLESS),
    ("lq/a.mkv", "64x64", 2, f"{QUARTER} {LOSSLESS}"),
    # DOVE's layout. The LQ of MVSR4x has the size of its ground truth.
    ("UDM10/GT/000/%03d.png", "64x64", 2, ""),
    ("UDM10/LQ-Video/000.mkv", "64x64", 2, f"{QUARTER} {LOSSLESS}"),
    ("MVSR4x/GT/000/%03d.png", "64x64", 2, ""),
    ("MVSR4x/LQ-Video/000.mkv", "64x64", 2, LOSSLESS),
]


def make_inputs(folder: Path) -> None:
    inputs = ["-f", "lavfi", "-i", "sine=duration=0.2"]
    outputs: list[str] = []
    for number, (name, size, frames, options) in enumerate(CLIPS, start=1):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        inputs += ["-f", "lavfi", "-i", f"testsrc2=size={size}:rate=25,trim=end_frame={frames}"]
        outputs += ["-map", str(number), *options.split(), "-threads", "1", name]
    subprocess.run(["ffmpeg", "-nostdin", "-v", "error", *inputs, *outputs], cwd=folder, check=True)
    # Two training clips are enough. Each page would index them all.
    samples = ("samples/*.mp4", "samples/test/*/*.mp4", "samples/train/cat.mp4", "samples/train/drum.mp4")
    for pattern in ("configs/**/*.yaml", *samples, "models/oasis-tiny/*.*"):
        for path in project_files(pattern):
            copy = folder / path.relative_to(ROOT)
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(path, copy)
    for name, like in (("SPMCS", "UDM10"), ("YouHQ40", "UDM10"), ("RealVSR", "MVSR4x")):
        shutil.copytree(folder / like, folder / name)
    shutil.copytree(folder / "models/oasis-tiny", folder / "runs/stage2/model")


def settings(*assignments: str) -> list[str]:
    return [word for assignment in assignments for word in ("--set", assignment)]


def with_option(arguments: list[str], option: str, value: str) -> list[str]:
    if option not in arguments:
        return [*arguments, option, value]
    place = arguments.index(option) + 1
    return [*arguments[:place], value, *arguments[place + 1:]]


def shrink(program: str, arguments: list[str]) -> list[str]:
    """The arguments of a documented command, made small and offline."""
    crop = settings("data.width=64", "data.height=64")
    if program == "oasis-train":
        if any(word.endswith("stage1.yaml") for word in arguments):
            crop += settings("projector_init_samples=2", "routing_samples=2")
        steps = 3 if "--resume" in arguments else 2
        return arguments + crop + settings(
            f"train.steps={steps}", "batch.global=1", "batch.micro=1", "precision=fp32",
            "data.threads=1", "data.ahead=1")
    if program == "oasis-data":
        small = with_option(arguments, "--samples", "2") if "--samples" in arguments else arguments
        if "pack" in arguments and not {"--samples", "--whole"} & set(arguments):  # hundreds of samples
            crop += settings("degradation=bicubic", "data.frames=1", "data.extra_frames=0")
        return small + crop
    if program == "oasis-route":
        frames = "17" if "--budget" in arguments else "5"  # With 5 frames, no pattern saves more than half.
        small = with_option(with_option(arguments, "--crop", "64x64"), "--frames", frames)
        return [*small, "--offline"]
    if program == "oasis-eval":
        return [*with_option(arguments, "--align", "refuse"), "--offline"]
    if program == "oasis-infer":
        return [*arguments, "--offline"]
    if program == "oasis-models" and "get" in arguments:
        sys.exit("oasis-models get downloads: mark this block with <!-- not run: REASON -->")
    return arguments


if __name__ == "__main__":
    os.execv(sys.argv[1], [sys.argv[1], *shrink(Path(sys.argv[1]).name, sys.argv[2:])])
