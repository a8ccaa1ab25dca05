"""Ordinary PyTorch habits in adapters. test_habits.py trains with each row of `ADAPTER_HABITS`."""

from collections.abc import Callable
from typing import Any

import torch
from torch import Tensor, nn
from torch.nn.utils.parametrizations import spectral_norm, weight_norm

import oasis_vsr as ov
from habits import Checkpointed


def conv() -> nn.Conv3d:
    return nn.Conv3d(4, 4, 1)


def backbone() -> nn.Module:
    return nn.Sequential(conv(), nn.BatchNorm3d(4), nn.Dropout(0.5)).eval().requires_grad_(False)


class Branch(ov.Adapter):
    """Adds the output of some layers to the first four channels of the latent, before and after the DiT."""

    def __init__(self, *layers: nn.Module) -> None:
        super().__init__()
        self.layers = nn.Sequential(*layers)
        self.gate = nn.Parameter(torch.tensor(0.5))

    def forward(self, x: Tensor) -> Any:
        return self.layers(x)

    def after_projector(self, z_l: Tensor, lq: Tensor) -> Tensor:
        return torch.cat([z_l[:, :4] + self(z_l[:, :4] + lq.mean()), z_l[:, 4:]], 1)

    def after_step(self, z_h: Tensor, z_l: Tensor) -> Tensor:
        return z_h.lerp(z_l, self.gate)


class AssignedBuffer(Branch):
    """Uses a running mean, and then replaces it instead of updating it in place."""

    scale: Tensor

    def __init__(self) -> None:
        super().__init__(conv())
        self.register_buffer("scale", torch.ones(()))

    def forward(self, x: Tensor) -> Any:
        result = self.layers(x) * self.scale
        self.scale = self.scale.lerp(x.detach().std(), 0.5)
        return result


class GrowingCache(Branch):
    ramp: Tensor

    def __init__(self) -> None:
        super().__init__(conv())
        self.register_buffer("ramp", torch.empty(0), persistent=False)

    def forward(self, x: Tensor) -> Any:
        if len(self.ramp) != x.size(-1):
            self.ramp = torch.linspace(0, 1, x.size(-1))
        return self.layers(x) * self.ramp


class OverridingTrain(Branch):
    """Keeps its normalisation's statistics frozen, as detection backbones do."""

    def __init__(self) -> None:
        super().__init__(conv(), nn.BatchNorm3d(4))

    def train(self, mode: bool = True) -> Any:
        super().train(mode)
        self.layers[1].eval()
        return self


class InPlace(Branch):
    def after_step(self, z_h: Tensor, z_l: Tensor) -> Tensor:
        z_h += self.gate * z_l
        return z_h


class Autocast(Branch):
    def forward(self, x: Tensor) -> Any:
        with torch.autocast("cpu", torch.bfloat16):
            return self.layers(x).float()


def with_tied_and_unused_layers() -> ov.Adapter:
    layer = conv()
    adapter = Branch(layer, nn.GELU(), layer)
    adapter.spare = conv()
    return adapter


def checkpointed() -> ov.Adapter:
    return Branch(*(Checkpointed(reentrant, nn.Sequential(conv(), conv(), nn.GELU())) for reentrant in (False, True)))


ADAPTER_HABITS: dict[str, Callable[[], ov.Adapter]] = {
    "adapter_with_batch_norm": lambda: Branch(nn.BatchNorm3d(4), conv()),
    "adapter_with_frozen_backbone": lambda: Branch(backbone(), conv()),
    "adapter_that_overrides_train": OverridingTrain,
    "adapter_that_assigns_a_buffer": AssignedBuffer,
    "adapter_with_a_cache": GrowingCache,
    "adapter_with_parametrisations": lambda: Branch(spectral_norm(conv()), weight_norm(conv())),
    "adapter_with_tied_and_unused_layers": with_tied_and_unused_layers,
    "adapter_with_checkpoints": checkpointed,
    "adapter_that_works_in_place": lambda: InPlace(conv()),
    "adapter_with_autocast": lambda: Autocast(conv()),
}
