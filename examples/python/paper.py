"""A whole method in one file: added layers, a dataset with masks, two losses and a metric.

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
        self.edge_head = nn.Conv3d(width, 1, 1)  # Only a loss calls it.

    def after_block(self, tokens: Tensor, block: int, grid: ov.TokenGrid) -> Tensor:
        x = self.down[block](F.layer_norm(tokens, tokens.shape[-1:]))
        x = self.mix[block](x.transpose(1, 2).unflatten(2, grid))
        self.features = x  # The losses find those of the last block.
        return tokens + F.linear(F.gelu(x).flatten(2).transpose(1, 2), self.up[block])


class MovingDiscs(Dataset[dict[str, Tensor]]):
    """Synthetic HQ clips of overlapping discs, with a mask of their edges. The run's degradation makes the LQ."""

    def __init__(self, settings: Mapping[str, Any]) -> None:
        self.frames, self.size = settings.get("frames", 5), settings.get("size", 128)

    def __len__(self) -> int:
        return 1000

    def __getitem__(self, index: int) -> dict[str, Tensor]:
        time = torch.arange(self.frames).view(-1, 1, 1, 1)
        y, x = torch.arange(self.size).view(-1, 1), torch.arange(self.size)
        clip = torch.rand(3, 1, 1).expand(self.frames, 3, self.size, self.size)  # The trainer seeds each item.
        edges = torch.tensor(False)
        for radius in torch.logspace(-0.5, -1.7, 60) * self.size:
            centre = self.size * torch.rand(2) + time[..., None] * torch.randn(2)
            coverage = (radius - torch.hypot(y - centre[..., 0], x - centre[..., 1])).clamp(0, 1)
            clip = clip.lerp(torch.rand(3, 1, 1), coverage)
            edges = torch.where(coverage > 0, coverage < 1, edges)
        return {"gt": clip, "edges": edges.transpose(0, 1).float()}  # [T, 3, H, W] and [1, T, H, W]


def edge_loss(inputs: ov.LossInputs) -> Tensor:
    """Gives the error on the discs' edges more weight."""
    mask: Tensor = inputs.extra["edges"]
    return 0.1 * (mask * (inputs.video - inputs.hq).abs()).mean()


def feature_loss(inputs: ov.LossInputs) -> Tensor:
    """Trains the adapter's features to tell how much of each token is edge."""
    if not isinstance(inputs.adapter, Mixer):  # The baseline has no adapter.
        return torch.zeros(())
    found = inputs.adapter.edge_head(inputs.adapter.features)
    return 0.01 * F.mse_loss(found, F.adaptive_avg_pool3d(inputs.extra["edges"], found.shape[2:]))


def flicker(output: Tensor, reference: Tensor) -> Tensor:
    """The mean error of the change between two consecutive frames, in 8-bit levels."""
    return 255 * (output.diff(dim=0) - reference.diff(dim=0)).abs().mean()


ov.register_adapter("mixer", Mixer)
ov.register_metric("flicker", flicker, higher_is_better=False, pairs=True)

if __name__ == "__main__":
    ov.main(dataset=MovingDiscs, losses=lambda settings: {"edges": edge_loss, "features": feature_loss})
