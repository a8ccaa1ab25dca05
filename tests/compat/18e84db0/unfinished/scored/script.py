"""The programs with an adapter, a dataset and a metric. It only opens the stored work; edit it when the API changes."""

from collections.abc import Mapping
from typing import Any

import torch
from torch import Tensor, nn
from torch.utils.data import Dataset

import oasis_vsr as ov


class Shift(ov.Adapter):
    """Has a setting, a layer and a buffer, each of which changes the frames."""

    mean: Tensor

    def __init__(self, settings: Mapping[str, Any], dit: ov.DitSizes) -> None:
        super().__init__()
        self.gain = settings.get("gain", 1.0)
        self.linear = nn.Linear(dit.dim, dit.dim)
        self.register_buffer("mean", torch.randn(dit.dim))

    def after_block(self, tokens: Tensor, block: int, grid: ov.TokenGrid) -> Tensor:
        shifted: Tensor = tokens + self.gain * self.linear(tokens - self.mean)
        return shifted


class Ramps(Dataset[Tensor]):
    """Each clip depends on its index and on the seed that the trainer gives it."""

    def __init__(self, settings: Mapping[str, Any]) -> None:
        self.size = settings["size"]

    def __len__(self) -> int:
        return 3

    def __getitem__(self, index: int) -> Tensor:
        return torch.linspace(0, 1, self.size).pow(index + 1) * torch.rand(5, 3, self.size, 1)


def mae(output: Tensor, reference: Tensor) -> Tensor:
    return 255 * (output - reference).abs().mean((1, 2, 3))


ov.register_adapter("shift", Shift)
ov.register_metric("mae", mae, higher_is_better=False)

if __name__ == "__main__":
    ov.main(dataset=Ramps)
