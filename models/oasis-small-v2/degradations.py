"""Turns an HQ clip into LQ frames. Most real input is soft and compressed, and has little noise."""

from __future__ import annotations

from collections.abc import Callable
from fractions import Fraction

import av
import cv2
import numpy as np
from footage import SIDE
from numpy.random import Generator

SCALE = 4
LQ_SIDE = SIDE // SCALE
# BT.601 in limited range.
RGB_TO_YUV = np.array([[65.481, 128.553, 24.966], [-37.797, -74.203, 112], [112, -93.786, -18.214]]) / 255
YUV_OFFSET = np.array([16, 128, 128])
# Box, triangle, Catmull-Rom and Lanczos, as functions of the distance in LQ pixels.
KERNELS: list[Callable[[np.ndarray], np.ndarray]] = [
    lambda d: 1.0 * (d < 0.5),
    lambda d: (1 - d).clip(0),
    lambda d: np.where(d < 1, 1.5 * d**3 - 2.5 * d**2 + 1, (-0.5 * d**3 + 2.5 * d**2 - 4 * d + 2) * (d < 2)),
    lambda d: np.sinc(d) * np.sinc(d / 3) * (d < 3),
]


def downscale(clip: np.ndarray, blur: float, rng: Generator) -> np.ndarray:
    """Applies a Gaussian blur with about this standard deviation in HQ pixels, and a random downscaling kernel."""
    positions = np.arange(SIDE)
    distances = np.abs((positions + 0.5) / SCALE - 0.5 - np.arange(LQ_SIDE)[:, None])
    kernel = KERNELS[rng.choice(len(KERNELS), p=[0.35, 0.1, 0.3, 0.25])](distances)

    def along_one_axis() -> np.ndarray:
        sigma = max(blur * rng.uniform(0.9, 1.1), 0.01)
        gaussian = np.exp(-0.5 * ((positions - positions[:, None]) / sigma) ** 2).round(6)
        weights = kernel @ (gaussian / gaussian.sum(1, keepdims=True))
        return (weights / weights.sum(1, keepdims=True)).astype(np.float32)

    rows = along_one_axis() @ clip.reshape(len(clip), SIDE, -1).astype(np.float32)
    return along_one_axis() @ rows.reshape(len(clip), LQ_SIDE, SIDE, 3)


def add_noise(yuv: np.ndarray, rng: Generator) -> np.ndarray:
    """Sensor noise has any strength in chroma, and is often coarser than a pixel."""
    sigma = rng.uniform(1, 3.6) ** 2
    noise = rng.standard_normal(yuv.shape, np.float32)
    if rng.random() < 0.3:
        grain = rng.uniform(0.4, 0.8)
        noise = np.stack([cv2.GaussianBlur(frame, (5, 5), grain) for frame in noise])
        noise *= 0.7 / noise.std()
    chroma = rng.choice([0, 0.5, 1, 1, 1.5])
    return yuv + noise * sigma * [1, chroma, chroma]


def compress(planes: np.ndarray, rng: Generator) -> np.ndarray:
    """Encodes and decodes yuv420p frames with H.264, or at times with MPEG-4, which leaves blocks."""
    if rng.random() < 0.88:
        encoder_name, decoder_name = "libx264", "h264"
        options = {"crf": str(rng.triangular(10, 22, 34)), "preset": str(rng.choice(["veryfast", "medium"]))}
    else:
        encoder_name = decoder_name = "mpeg4"
        options = dict.fromkeys(["qmin", "qmax"], str(rng.integers(2, 10)))
    encoder, decoder = av.CodecContext.create(encoder_name, "w"), av.CodecContext.create(decoder_name, "r")
    assert isinstance(encoder, av.VideoCodecContext) and isinstance(decoder, av.VideoCodecContext)
    encoder.width = encoder.height = LQ_SIDE
    encoder.pix_fmt, encoder.time_base, encoder.framerate = "yuv420p", Fraction(1, 25), Fraction(25)
    encoder.options, encoder.thread_count, decoder.thread_count = options, 1, 1
    packets = []
    for t, frame_planes in enumerate(planes):
        frame = av.VideoFrame.from_ndarray(frame_planes, "yuv420p")
        frame.pts = t
        packets += encoder.encode(frame)
    packets += encoder.encode(None)
    return np.stack([frame.to_ndarray() for packet in [*packets, None] for frame in decoder.decode(packet)])


def to_bytes(values: np.ndarray) -> np.ndarray:
    return values.round().clip(0, 255).astype(np.uint8)


def through_yuv420(yuv: np.ndarray, is_compressed: bool, rng: Generator) -> np.ndarray:
    count, half = len(yuv), LQ_SIDE // 2
    chroma = yuv[..., 1:].reshape(count, half, 2, half, 2, 2).mean((2, 4)).transpose(0, 3, 1, 2)
    planes = to_bytes(np.concatenate([yuv[..., 0], chroma.reshape(count, half, LQ_SIDE)], 1))
    planes = (compress(planes, rng) if is_compressed else planes).astype(np.float32)
    chroma = planes[:, LQ_SIDE:].reshape(count, 2, half, half).transpose(0, 2, 3, 1)
    interpolation = rng.choice([cv2.INTER_LINEAR, cv2.INTER_CUBIC])
    full_chroma = np.stack([cv2.resize(frame, (LQ_SIDE, LQ_SIDE), interpolation=interpolation) for frame in chroma])
    return np.concatenate([planes[:, :LQ_SIDE, :, None], full_chroma], 3)


def degrade(clip: np.ndarray, blur: float, is_screen_content: bool, rng: Generator) -> np.ndarray:
    """Screen content is free of noise, and often lossless."""
    lq = downscale(clip, blur, rng)
    if blur > 0 and rng.random() < 0.12:  # Phones and webcams sharpen what they record.
        lq += rng.uniform(0.3, 1) * (lq - np.stack([cv2.GaussianBlur(frame, (7, 7), 1) for frame in lq]))
    yuv = lq.clip(0, 255) @ RGB_TO_YUV.T + YUV_OFFSET
    if not is_screen_content and rng.random() < 0.4:
        yuv = add_noise(yuv, rng)
    is_compressed = rng.random() < (0.4 if is_screen_content else 0.85)
    if is_compressed or rng.random() < 0.6:
        yuv = through_yuv420(yuv, is_compressed, rng)
    return to_bytes((yuv - YUV_OFFSET) @ np.linalg.inv(RGB_TO_YUV).T)
