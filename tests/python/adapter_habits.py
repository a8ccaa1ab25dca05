"""Ordinary PyTorch habits in adapters. test_habits.py trains with each row of the tables at the end."""

import copy
from collections.abc import Callable
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn
from torch.nn.utils.parametrizations import spectral_norm, weight_norm
from torch.utils.checkpoint import checkpoint

import oasis_vsr as ov
from habits import Checkpointed

# The size of gradient buckets in test_habits.py. With the trainer's own, each run would write 200 MB.
BUCKET_BYTES = 64 << 10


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


class AssignedBuffer(nn.Module):
    """Uses a running mean, and then replaces it instead of updating it in place."""

    scale: Tensor

    def __init__(self) -> None:
        super().__init__()
        self.register_buffer("scale", torch.ones(()))

    def forward(self, x: Tensor) -> Tensor:
        result = x * self.scale
        self.scale = self.scale.lerp(x.detach().std(), 0.5)
        return result


class GrowingCache(nn.Module):
    ramp: Tensor

    def __init__(self) -> None:
        super().__init__()
        self.register_buffer("ramp", torch.empty(0), persistent=False)

    def forward(self, x: Tensor) -> Tensor:
        if len(self.ramp) != x.size(-1):
            self.ramp = torch.linspace(0, 1, x.size(-1))
        return x * self.ramp


class Clipped(nn.Conv3d):
    """Changes its own weight in place, as a constraint or a data-dependent initialisation does."""

    def forward(self, x: Tensor) -> Tensor:
        self.weight.data.clamp_(-0.2, 0.2)
        return super().forward(x)


class OverridingTrain(Branch):
    """Keeps its normalisation's statistics frozen, as detection backbones do."""

    def __init__(self) -> None:
        super().__init__(conv(), nn.BatchNorm3d(4))

    def train(self, mode: bool = True) -> Any:
        super().train(mode)
        self.layers[1].eval()
        return self


class AutocastAndInPlace(Branch):
    def forward(self, x: Tensor) -> Any:
        with torch.autocast("cpu", torch.bfloat16):
            return self.layers(x).float()

    def after_step(self, z_h: Tensor, z_l: Tensor) -> Tensor:
        z_h += self.gate * z_l
        return z_h


class RepeatedCheckpoint(ov.Adapter):
    """Its parameter fills a gradient bucket, and gets its gradient in two parts."""

    def __init__(self) -> None:
        super().__init__()
        self.table = nn.Parameter(torch.full((BUCKET_BYTES // 4,), 0.9))

    def after_step(self, z_h: Tensor, z_l: Tensor) -> Tensor:
        for _ in range(2):
            z_h = checkpoint(lambda z: self.table[0] * z, z_h, use_reentrant=True)
        return z_h


def with_state() -> ov.Adapter:
    normalised = spectral_norm(conv()), weight_norm(conv())
    return Branch(nn.BatchNorm3d(4), backbone(), *normalised, AssignedBuffer(), GrowingCache())


def with_tied_unused_and_checkpointed_layers() -> ov.Adapter:
    tied = conv()
    checkpointed = (Checkpointed(reentrant, nn.Sequential(conv(), conv(), nn.GELU())) for reentrant in (False, True))
    adapter = Branch(tied, nn.GELU(), tied, *checkpointed)
    adapter.spare = conv()
    return adapter


class KeepingFeatures(Branch):
    """Keeps features for the losses. Only they call its `head`, and `teacher`, a moving average of its layers."""

    strength: Tensor

    def __init__(self) -> None:
        super().__init__(conv())
        self.head = nn.Sequential(conv(), nn.BatchNorm3d(4), AssignedBuffer())
        self.teacher = copy.deepcopy(self.layers).requires_grad_(False)
        self.register_buffer("strength", torch.ones(()))

    def forward(self, x: Tensor) -> Any:
        self.input, self.features = x, self.layers(x)
        return self.strength * self.features


def aligned(inputs: ov.LossInputs) -> Tensor:
    adapter = inputs.adapter
    assert isinstance(adapter, KeepingFeatures)
    return F.mse_loss(adapter.head(adapter.features), adapter.teacher(adapter.input.detach()))


class OnFeatures(ov.Critic):
    def __init__(self) -> None:
        super().__init__()
        self.judge = conv()

    def model_loss(self, inputs: ov.LossInputs) -> Tensor:
        assert isinstance(inputs.adapter, KeepingFeatures)
        return F.softplus(-self.judge(inputs.adapter.features)).mean()

    def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
        assert isinstance(inputs.adapter, KeepingFeatures)
        return F.softplus(self.judge(inputs.adapter.features.detach())).mean()


def anneal(info: ov.StepInfo) -> None:
    """Changes a buffer, a frozen parameter and a trained one, and logs a value that differs between ranks."""
    adapter = info.adapter
    assert isinstance(adapter, KeepingFeatures)
    adapter.strength = adapter.strength / 2
    for average, parameter in zip(adapter.teacher.parameters(), adapter.layers.parameters(), strict=True):
        average.lerp_(parameter, 0.5)
    adapter.gate.mul_(0.9)
    info.log("strength", adapter.strength + info.rank)


# A row takes several seconds, so habits that cannot hide each other share one.
ADAPTER_HABITS: dict[str, Callable[[], ov.Adapter]] = {
    "adapter_with_state": with_state,
    "adapter_that_overrides_train": OverridingTrain,
    "adapter_that_repeats_a_checkpoint": RepeatedCheckpoint,
    "adapter_with_tied_unused_and_checkpointed_layers": with_tied_unused_and_checkpointed_layers,
    "adapter_with_autocast_and_work_in_place": lambda: AutocastAndInPlace(Clipped(4, 4, 1)),
}

# Each row makes an "adapter", an "on_step" and the losses besides the pixel loss.
METHOD_HABITS: dict[str, Callable[[], dict[str, Any]]] = {
    "losses_and_on_step_that_use_the_adapter": lambda: {
        "adapter": KeepingFeatures(),
        "on_step": anneal,
        "aligned": aligned,
        "gan": OnFeatures(),
    },
}
