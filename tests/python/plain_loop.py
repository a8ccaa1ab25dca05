"""A plain PyTorch training loop: the reference for what a user's losses do in the trainer."""

import dataclasses
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn

import oasis_vsr as ov

TIMESTEP, SIGMA = 799.0, 0.799  # those of every new model
# With this epsilon, an update grows with its gradient. With the usual one, it would show little more than the sign.
LR, EPS, WEIGHT_DECAY = 1e-3, 1e-3, 0.1
Sample = tuple[Tensor, Tensor, Mapping[str, Any]]  # lq, hq and the other values of the item


def modules_of(losses: Mapping[str, Any]) -> nn.ModuleDict:
    return nn.ModuleDict({name: loss for name, loss in losses.items() if isinstance(loss, nn.Module)})


def summed(value: Any) -> Any:
    return sum(value.values()) if isinstance(value, Mapping) else value


def train_plainly(start: Path, parts: Mapping[str, Any], batches: list[list[Sample]], ranks: int) -> dict[str, Tensor]:
    """Trains the projector, the DiT, the critics and the adapter, and returns all tensors.

    `parts` has the losses besides the pixel loss, and may have an "adapter" without `after_block`, and an "on_step".

    With two `ranks`, each sample of a batch belongs to one of them. As with DistributedDataParallel, both then start
    from the same buffers, and only the changes of rank 0 last.
    """
    network, modules = ov.load(start), modules_of(parts)
    losses = dict(parts)
    adapter = losses.pop("adapter", ov.Adapter())
    on_step = losses.pop("on_step", lambda _: None)
    if type(adapter).train is not nn.Module.train:  # Other adapters keep the modes that their constructor set.
        adapter.train()
    network.decoder.requires_grad_(False)
    critics = [loss for loss in losses.values() if isinstance(loss, ov.Critic)]
    of_critics = [parameter for parameter in nn.ModuleList(critics).parameters() if parameter.requires_grad]
    trained = [(name, p) for name, p in network.named_parameters() if p.requires_grad] + [("", p) for p in of_critics]
    trained += [(name, p) for name, p in adapter.named_parameters() if p.requires_grad]
    groups = [
        {"params": [p], "weight_decay": WEIGHT_DECAY * (p.dim() > 1 and "modulation" not in n)} for n, p in trained
    ]
    optimizer = torch.optim.AdamW(groups, lr=LR, eps=EPS, fused=True)

    def velocity(latent: Tensor, timesteps: Tensor) -> Tensor:
        assert timesteps.eq(TIMESTEP).all()
        with torch.autocast("cpu", enabled=False):  # The run's precision decides.
            return (latent - network.restore(latent)) / SIGMA

    def backward(step: int, lq: Tensor, hq: Tensor, extra: Mapping[str, Any], fraction: float) -> None:
        lq_latent = adapter.after_projector(network.project(lq), lq)
        latent = adapter.after_step(network.restore(lq_latent), lq_latent)
        video = network.decode(latent, lq)
        inputs = ov.LossInputs(video, hq, lq, latent, None, lq_latent, [], step, True, velocity, extra)  # type: ignore[arg-type]
        inputs = dataclasses.replace(inputs, adapter=adapter)
        modules_of(losses).requires_grad_(False)
        values = [summed(getattr(loss, "model_loss", loss)(inputs)) for loss in losses.values()]
        total = F.mse_loss(video, hq) + sum(values)
        torch.autograd.backward(fraction * total)
        for parameter in of_critics:
            parameter.requires_grad_(True)
        for critic in critics:
            if (value := summed(critic.critic_loss(dataclasses.replace(inputs, video=video.detach())))).requires_grad:
                torch.autograd.backward(fraction * value)

    def swap_buffers(values: list[Tensor]) -> list[Tensor]:
        current = [buffer.clone() for buffer in modules.buffers()]
        for buffer, value in zip(modules.buffers(), values, strict=True):
            buffer.data = value.clone()
        return current

    for step, (first, second) in enumerate(batches):
        before = [buffer.clone() for buffer in modules.buffers()]
        backward(step, *first, fraction=0.5)
        of_rank_0 = swap_buffers(before) if ranks == 2 else None
        backward(step, *second, fraction=0.5)
        if of_rank_0 is not None:
            swap_buffers(of_rank_0)
        optimizer.step()
        optimizer.zero_grad()
        with torch.no_grad():
            on_step(ov.StepInfo(step + 1, 0, {}, adapter=adapter))
    return network.state_dict() | modules.state_dict()
