"""The metrics of oasis-eval (docs/metrics.md) on clips `[frames, 3, H, W]`, uint8 or floating point in [0, 1]."""

import functools
import os
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import torch
from torch import Tensor

from ._library import StrPath, call, check_tensors


@functools.lru_cache(maxsize=32)
def _loaded(name: str, protocol: str, settings: tuple[str, ...], weights: str, device: torch.device) -> Any:
    return call(torch.classes.oasis.Metric, name, protocol, list(settings), weights, device)


@dataclass(frozen=True)
class Metric:
    """A metric of `oasis-eval --metrics`. Scores are not rounded, and have no gradient.

    Networks run on the device of the clips and stay loaded; the rest runs on the CPU.
    """

    name: str

    def __call__(
        self,
        output: Tensor,
        reference: Tensor | None = None,
        *,
        protocol: StrPath = "plain",
        settings: Sequence[str] = (),
        weights: StrPath | None = None,
    ) -> float:
        """The main score of a clip. `scores` has the same arguments."""
        scores, key = self._measure(output, reference, protocol, settings, weights)
        return scores[key]

    def scores(
        self,
        output: Tensor,
        reference: Tensor | None = None,
        *,
        protocol: StrPath = "plain",
        settings: Sequence[str] = (),
        weights: StrPath | None = None,
    ) -> dict[str, float]:
        """All scores of a clip, under the keys of oasis-eval's JSON.

        Args:
            output: The clip to score. Values outside [0, 1] are clamped, but a clip raises ValueError if a tenth of
                its values lie outside [-0.25, 1.25]. If either clip contains NaN, all scores are NaN.
            reference: The ground truth, with the shape and device of `output`, if the metric takes one.
            protocol: `"plain"`, `"dove"` (that of the paper's tables), or a protocol file.
            settings: Changes to the protocol, such as `["frames.border=4"]`.
            weights: A folder with the metric's weight files. By default they are downloaded on first use.
        """
        return self._measure(output, reference, protocol, settings, weights)[0]

    def _measure(
        self,
        output: Tensor,
        reference: Tensor | None,
        protocol: StrPath,
        settings: Sequence[str],
        weights: StrPath | None,
    ) -> tuple[dict[str, float], str]:
        check_tensors(output=output)
        if reference is not None:
            check_tensors(reference=reference)
        metric = _loaded(self.name, os.fspath(protocol), tuple(settings), os.fspath(weights or ""), output.device)
        return call(metric.scores, output, reference), metric.key()


psnr = psnr_rgb = Metric("psnr_rgb")
psnr_y = Metric("psnr_y")
psnr_y_centred = Metric("psnr_y_centred")
ssim = ssim_y = Metric("ssim_y")
ssim_rgb = Metric("ssim_rgb")
lpips = Metric("lpips")
lpips_vgg = Metric("lpips_vgg")
dists = Metric("dists")
clipiqa = Metric("clipiqa")
dover = Metric("dover")
ewarp = Metric("ewarp")
ewarp_evalcrafter = Metric("ewarp_evalcrafter")
ewarp_evalcrafter_255 = Metric("ewarp_evalcrafter_255")
ewarp_lai = Metric("ewarp_lai")
ewarp_clean = Metric("ewarp_clean")
luma_pulse = Metric("luma_pulse")
colour_drift = Metric("colour_drift")
delta_e_16 = Metric("delta_e_16")
edges = Metric("edges")
