"""HQ clips cut from real videos and photos. A clip is uint8 RGB, `[FRAMES, SIDE, SIDE, 3]`."""

from __future__ import annotations

from pathlib import Path

import av
import cv2
import numpy as np
from av.video.reformatter import VideoReformatter
from numpy.random import Generator

FRAMES, SIDE = 13, 256
PHOTO_SUFFIXES = (".png", ".jpg", ".jpeg")
VIDEO_SUFFIXES = (".mp4", ".mkv", ".mov", ".webm")
MOST_VIDEO_FRAMES = 150  # Videos are held in RAM, so only their beginning is read.


def read_video(path: Path, rng: Generator) -> np.ndarray:
    """Downscaling by a random factor removes the source's own softness and compression."""
    with av.open(str(path)) as container:
        stream = container.streams.video[0]
        short_side = min(stream.width, stream.height)
        scale = max(SIDE + 8, rng.uniform(0.35, 0.7) * min(short_side, 900)) / short_side
        size = round(stream.width * scale), round(stream.height * scale)
        resizer, converter = VideoReformatter(), VideoReformatter()
        frames = [
            converter.reformat(resizer.reformat(frame, *size, "yuv444p", interpolation="LANCZOS"), format="rgb24").to_ndarray()
            for _, frame in zip(range(MOST_VIDEO_FRAMES), container.decode(stream))
        ]
    if len(frames) < FRAMES:
        raise SystemExit(f"{path} has {len(frames)} frames, but a sample needs {FRAMES}: remove it")
    return np.stack(frames)


def read_photo(path: Path) -> np.ndarray:
    photo = cv2.imread(str(path), cv2.IMREAD_COLOR_RGB)
    if photo is None:
        raise SystemExit(f"{path} cannot be read as an image: remove it")
    return photo


def crop_video(video: np.ndarray, rng: Generator) -> np.ndarray:
    """Skipping frames gives faster motion, and half of the clips run backwards."""
    step = min(rng.choice([1, 1, 1, 2, 3]), len(video) // FRAMES)
    t, y, x = rng.integers(np.array(video.shape[:3]) - [FRAMES * step, SIDE, SIDE] + 1)
    return video[t : t + FRAMES * step : step, y : y + SIDE, x : x + SIDE][:: rng.choice([1, -1])]


def pan_photo(photo: np.ndarray, rng: Generator) -> np.ndarray:
    """Films a photo with a camera that stands, or that pans, shakes, turns and zooms."""
    scale = max(rng.uniform(0.55, 1), (SIDE + 32) / min(photo.shape[:2]))
    photo = cv2.resize(photo, None, fx=scale, fy=scale, interpolation=cv2.INTER_AREA)
    centre = rng.uniform(SIDE / 2, np.array(photo.shape[1::-1]) - SIDE / 2)
    speed = rng.choice([0, 0, 0.5, 1.5, 1.5, 4, 9])
    velocity, turn, zoom = rng.normal(0, speed, 2), rng.normal(0, speed / 20), rng.normal(0, speed / 1000)
    shake, angle = speed * rng.choice([0, 0.3]), rng.uniform(-45, 45) * (rng.random() < 0.4)
    frames = []
    for t in np.arange(FRAMES) - FRAMES // 2:
        view = cv2.getRotationMatrix2D(centre, angle + turn * t, 1 + zoom * t)
        view[:, 2] += SIDE / 2 - centre + velocity * t + rng.normal(0, shake, 2)
        frames.append(cv2.warpAffine(photo, view, (SIDE, SIDE), flags=cv2.INTER_CUBIC, borderMode=cv2.BORDER_REFLECT))
    return np.stack(frames)


def recolour(clip: np.ndarray, rng: Generator) -> np.ndarray:
    """Swaps the channels and changes saturation, contrast and brightness: a small dataset lacks most colours."""
    saturation, gain = rng.choice([0, 0.6, 1, 1, 1.6, 2.5]), rng.uniform(0.4, 1.2)
    mix = saturation * np.eye(3)[rng.permutation(3)] + (1 - saturation) / 3
    offset = 255 * (1 - gain) * rng.random() + rng.normal(0, 12, 3) * (saturation > 0)
    return cv2.transform(clip.reshape(-1, SIDE, 3), np.column_stack([gain * mix, offset])).reshape(clip.shape)


class Footage:
    """The videos and photos below a folder."""

    def __init__(self, folder: Path, rng: Generator) -> None:
        paths = sorted(folder.rglob("*"))
        self.videos = [read_video(path, rng) for path in paths if path.suffix.lower() in VIDEO_SUFFIXES]
        self.photos = [read_photo(path) for path in paths if path.suffix.lower() in PHOTO_SUFFIXES]
        if not self.videos and not self.photos:
            raise SystemExit(f"{folder} has no videos or photos: pass a folder of sharp SDR footage")

    def clip(self, rng: Generator) -> np.ndarray:
        index = rng.integers(len(self.videos) * 2 + len(self.photos))  # A video counts as two photos.
        if index < len(self.photos):
            clip = pan_photo(self.photos[index], rng)
        else:
            clip = crop_video(self.videos[(index - len(self.photos)) // 2], rng)
        return recolour(clip, rng) if rng.random() < 0.4 else clip.copy()
