"""Miniatures of the files that the manual's commands name."""

from __future__ import annotations

import shutil
import subprocess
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

# Bundled clips and the filters that shrink them. Two training clips are enough.
SAMPLES = {
    "samples/test/*/*.mp4": "scale=iw/4:ih/4",
    "samples/train/cat.mp4": "crop=128:128",
    "samples/train/drum.mp4": "crop=128:128",
}


def make_inputs(folder: Path) -> None:
    inputs = ["-f", "lavfi", "-i", "sine=duration=0.2"]
    outputs: list[str] = []
    for number, (name, size, frames, options) in enumerate(CLIPS, start=1):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        inputs += ["-f", "lavfi", "-i", f"testsrc2=size={size}:rate=25,trim=end_frame={frames}"]
        outputs += ["-map", str(number), *options.split(), "-threads", "1", name]
    bundled = [(path, filters) for pattern, filters in SAMPLES.items() for path in project_files(pattern)]
    for number, (path, filters) in enumerate(bundled, start=len(CLIPS) + 1):
        copy = folder / path.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        inputs += ["-i", str(path)]
        outputs += ["-map", f"{number}:v", "-vf", filters, "-frames:v", "17", "-threads", "1", str(copy)]
    subprocess.run(["ffmpeg", "-nostdin", "-v", "error", *inputs, *outputs], cwd=folder, check=True)
    for pattern in ("configs/**/*.yaml", "samples/*.mp4", "models/oasis-tiny/*.*"):
        for path in project_files(pattern):
            copy = folder / path.relative_to(ROOT)
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(path, copy)
    for name, like in (("SPMCS", "UDM10"), ("YouHQ40", "UDM10"), ("RealVSR", "MVSR4x")):
        shutil.copytree(folder / like, folder / name)
    shutil.copytree(folder / "models/oasis-tiny", folder / "runs/stage2/model")
