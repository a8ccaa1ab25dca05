"""The pipeline of oasis-infer: scene cuts, chunks, tiles, colour correction and deflickering."""

import os

import torch
from torch import Tensor

from ._library import StrPath, call, check_tensors


class Upscaler:
    """A model that stays loaded for many clips. `upscale` describes the arguments."""

    def __init__(
        self,
        model: StrPath,
        *,
        device: torch.device | str = "cpu",
        dtype: torch.dtype | None = None,
        allow_edited_adapter: bool = False,
    ) -> None:
        self.device = torch.empty(0, device=device).device  # resolves "cuda" to an indexed device
        self._native = call(torch.classes.oasis.Upscaler, os.fspath(model), self.device, dtype, allow_edited_adapter)

    def __call__(self, lq: Tensor, *, chunk: int | None = None, tile: tuple[int, int] | None = None) -> Tensor:
        """Upscales a clip that is on the model's device."""
        check_tensors(lq=lq)
        sr: Tensor = call(self._native.upscale, lq, chunk, list(tile or ()))
        return sr


def upscale(
    lq: Tensor,
    model: StrPath | None = None,
    *,
    dtype: torch.dtype | None = None,
    chunk: int | None = None,
    tile: tuple[int, int] | None = None,
    allow_edited_adapter: bool = False,
) -> Tensor:
    """Loads a model on the device of `lq` and upscales the clip as oasis-infer does, without gradients.

    Args:
        lq: RGB frames `[frames, 3, h, w]` of any size, uint8 or floating point in [0, 1].
        model: What `oasis-infer --model` takes: a name, a model folder or a weight file. Weights that are not
            installed are downloaded. By default the model that oasis-infer chooses.
        dtype: The model's precision. By default that of oasis-infer on this device.
        chunk: Frames that the model sees at once, 4n+1. By default up to 33, as memory allows.
        tile: `(height, width)` of a tile in output pixels. By default as large as memory allows.
        allow_edited_adapter: Runs a model whose adapter's code has changed since it was saved, instead of raising
            ValueError.

    Returns:
        `[frames, 3, scale * h, scale * w]`, with the range, dtype and device of `lq`.
    """
    check_tensors(lq=lq)
    if lq.device.type not in ("cpu", "cuda"):
        raise ValueError(f"lq must be on the CPU or a CUDA GPU, not on {lq.device}")
    if model is None:
        model = str(call(torch.ops.oasis.default_model, lq))
    upscaler = Upscaler(model, device=lq.device, dtype=dtype, allow_edited_adapter=allow_edited_adapter)
    return upscaler(lq, chunk=chunk, tile=tile)
