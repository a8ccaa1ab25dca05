"""The degradations with which training creates its low-quality clips."""

import os

import torch
from torch import Tensor

from ._library import StrPath, call, check_tensors


def degrade(hq: Tensor, pipeline: StrPath = "stage2", *, seed: int) -> Tensor:
    """Makes a low-quality clip by blur, resizing, noise, JPEG and video compression (docs/degradations.md).

    It runs on one CPU thread, also in `DataLoader` workers, and is not differentiable.

    Args:
        hq: RGB frames `[frames, 3, H, W]`, uint8 or floating point in [0, 1]. H and W are multiples of the
            pipeline's scale, which is 4 for the bundled ones.
        pipeline: `"stage1"`, `"stage2"`, `"realbasicvsr"`, `"light"`, or a YAML file, which may use the
            operators of `register_operator`.
        seed: Decides all random draws. Give each sample its own.

    Returns:
        `[frames, 3, H / scale, W / scale]` in 8-bit steps, with the dtype and device of `hq`.
    """
    check_tensors(hq=hq)
    lq: Tensor = call(torch.ops.oasis.degrade, hq, os.fspath(pipeline), seed)
    return lq
