"""Frames of the sample clips. Decoding is exact, and RGB is computed here, so every FFmpeg gives the same pixels."""

import subprocess
from pathlib import Path

SAMPLES = Path(__file__).resolve().parents[3] / "samples"
FFMPEG = ["ffmpeg", "-v", "error"]


def write_frame(png: Path, clip: str, frame: int, width: int, height: int, scale: int = 1) -> None:
    """Writes the top left corner of a frame as a PNG, with each pixel repeated `scale` times."""
    columns, rows = ((side // scale + 1) // 2 * 2 for side in (width, height))
    yuv = subprocess.check_output([*FFMPEG, "-nostdin", "-i", str(SAMPLES / clip), "-frames:v", "1", "-vf",
                                   f"trim=start_frame={frame},crop={columns}:{rows}:0:0", "-f", "rawvideo", "-"])
    plane = columns * rows
    step = {plane * 3 // 2: 2, plane * 3: 1}[len(yuv)]  # 8-bit 4:2:0 or 4:4:4
    rgb = bytearray()
    for row in (y // scale for y in range(height)):
        for column in (x // scale for x in range(width)):
            chroma = plane + row // step * (columns // step) + column // step
            luma, u, v = 298 * (yuv[row * columns + column] - 16), yuv[chroma] - 128, yuv[chroma + plane // step**2] - 128
            rgb.extend(min(255, max(0, (luma + part + 128) >> 8)) for part in (459 * v, -55 * u - 136 * v, 541 * u))
    png.parent.mkdir(parents=True)
    subprocess.run([*FFMPEG, "-f", "rawvideo", "-pix_fmt", "rgb24", "-s", f"{width}x{height}", "-i", "-", str(png)],
                   input=rgb, check=True)


def write_pairs(folder: Path) -> None:
    write_frame(folder / "reference/dogs/0.png", "test/hq/dogs.mp4", 0, 256, 192)
    write_frame(folder / "output/dogs/0.png", "test/lq/dogs.mp4", 0, 256, 192, scale=4)
    write_frame(folder / "reference/city/0.png", "train/city.mp4", 0, 203, 157)
    write_frame(folder / "output/city/0.png", "train/city.mp4", 2, 203, 157)
