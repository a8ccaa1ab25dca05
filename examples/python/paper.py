"""A whole method in one file: added layers, a dataset and a metric.

    python paper.py train --config mini-stage2.yaml --set start=oasis-mini --out runs/baseline
    python paper.py train --config mini-stage2.yaml --set start=oasis-mini --out runs/ours --set adapter.name=mixer
    python paper.py infer in.mp4 out.mp4 --model runs/ours
    python paper.py eval --model runs/baseline --dataset samples/test --metrics psnr,flicker --output baseline
    python paper.py eval --model runs/ours --dataset samples/test --metrics psnr,flicker --output ours
    oasis-eval --compare baseline ours
"""

from collections.abc import Mapping
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn
from torch.utils.data import Dataset

import oasis_vsr as ov


class Mixer(ov.Adapter):
    """Mixes neighbouring tokens with a small 3D convolution after each DiT block."""

    def __init__(self, settings: Mapping[str, Any], dit: ov.DitSizes) -> None:
        super().__init__()
        width = settings.get("width", 16)
        self.down = nn.ModuleList(nn.Linear(dit.dim, width) for _ in range(dit.layers))
        self.mix = nn.ModuleList(nn.Conv3d(width, width, 3, padding=1) for _ in range(dit.layers))
        # The last layer starts at zero, so training begins with the start model's output.
        self.up = nn.ParameterList(torch.zeros(dit.dim, width) for _ in range(dit.layers))

    def after_block(self, tokens: Tensor, block: int, grid: ov.TokenGrid) -> Tensor:
        x = self.down[block](F.layer_norm(tokens, tokens.shape[-1:]))
        x = self.mix[block](x.transpose(1, 2).unflatten(2, grid))
        return tokens + F.linear(F.gelu(x).flatten(2).transpose(1, 2), self.up[block])


class MovingDiscs(Dataset[Tensor]):
    """Synthetic HQ clips of overlapping discs. The configuration's degradation makes the LQ clips."""

    def __init__(self, settings: Mapping[str, Any]) -> None:
        self.frames, self.size = settings.get("frames", 5), settings.get("size", 128)

    def __len__(self) -> int:
        return 1000

    def __getitem__(self, index: int) -> Tensor:
        time = torch.arange(self.frames).view(-1, 1, 1, 1)
        y, x = torch.arange(self.size).view(-1, 1), torch.arange(self.size)
        clip = torch.rand(3, 1, 1).expand(self.frames, 3, self.size, self.size)  # The trainer seeds each item.
        for radius in torch.logspace(-0.5, -1.7, 60) * self.size:
            centre = self.size * torch.rand(2) + time[..., None] * torch.randn(2)
            coverage = (radius - torch.hypot(y - centre[..., 0], x - centre[..., 1])).clamp(0, 1)
            clip = clip.lerp(torch.rand(3, 1, 1), coverage)
        return clip


def flicker(output: Tensor, reference: Tensor) -> Tensor:
    """The mean error of the change between two consecutive frames, in 8-bit levels."""
    return 255 * (output.diff(dim=0) - reference.diff(dim=0)).abs().mean()


ov.register_adapter("mixer", Mixer)
ov.register_metric("flicker", flicker, higher_is_better=False, pairs=True)

if __name__ == "__main__":
    ov.main(dataset=MovingDiscs)
