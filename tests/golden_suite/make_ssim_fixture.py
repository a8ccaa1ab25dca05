"""Writes the golden fixture ssim/skimage_rgb_tall.safetensors, with scores from scikit-image.

Copy this script to make a fixture from another reference; tests/golden/README.md has the steps.

Usage: make_ssim_fixture.py [FOLDER]    (default: tests/golden)
Needs: pip install scikit-image==0.25.2 numpy==2.4.6 scipy==1.17.1 safetensors==0.6.2
"""

from __future__ import annotations

import argparse
import json
from importlib.metadata import version
from pathlib import Path
from typing import TypeAlias

import numpy as np
from numpy.typing import NDArray
from safetensors.numpy import save_file
from skimage.metrics import structural_similarity

AREA, CASE = "ssim", "skimage_rgb_tall"
REFERENCE, REFERENCE_VERSION = "scikit-image", "0.25.2"
SHAPE = (2, 3, 150, 16)  # [F, 3, H, W]; OASIS computes SSIM in strips of 128 rows, so this takes two

Pixels: TypeAlias = NDArray[np.uint8]


def make_clips() -> tuple[Pixels, Pixels]:
    """Returns a distorted clip and its original. The noise grows downwards, so every row scores differently."""
    random = np.random.RandomState(0)  # unlike default_rng, its stream is the same in every NumPy version
    original = random.randint(64, 192, SHAPE)
    sigma = np.linspace(2, 40, SHAPE[2])[:, None]
    distorted = 0.9 * original + sigma * random.standard_normal(SHAPE)
    return distorted.round().clip(0, 255).astype(np.uint8), original.astype(np.uint8)


def reference_ssim(pred: Pixels, ref: Pixels) -> float:
    """Scores one frame as Wang et al. 2004 do. scikit-image's default is a uniform 7x7 window."""
    score = structural_similarity(
        pred, ref, channel_axis=0, data_range=255, gaussian_weights=True, sigma=1.5, use_sample_covariance=False
    )
    return float(score)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("folder", nargs="?", type=Path, default=Path(__file__).resolve().parents[1] / "golden")
    path = parser.parse_args().folder / AREA / f"{CASE}.safetensors"
    if version(REFERENCE) != REFERENCE_VERSION:
        parser.error(f"found {REFERENCE} {version(REFERENCE)}; run pip install {REFERENCE}=={REFERENCE_VERSION}")

    pred, ref = make_clips()
    scores = np.array([reference_ssim(pred[t], ref[t]) for t in range(len(pred))], dtype=np.float64)
    metadata = {
        "format": "oasis-golden",
        "version": "1",
        "area": AREA,
        # BasicSR's variant is Wang's formula with no rounding or clamping, as in scikit-image.
        "config": json.dumps({"variant": "basicsr", "channel": "rgb", "crop_border": 0}),
        "tolerance": json.dumps({"ssim": {"atol": 2e-6, "rtol": 0.0}}),  # OASIS filters in float32
        "source": f"{REFERENCE} {REFERENCE_VERSION}: skimage.metrics.structural_similarity, in float64",
        "note": f"Frames taller than one strip of 128 rows. Written by tests/golden_suite/{Path(__file__).name}.",
    }
    path.parent.mkdir(parents=True, exist_ok=True)
    save_file({"input.pred": pred, "input.ref": ref, "output.ssim": scores}, path, metadata)
    print(f"{path}: SSIM {scores}")


if __name__ == "__main__":
    main()
