"""A step of configs/stage1.yaml in plain PyTorch, with diffusers' DiT and VAE."""
import argparse
import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

import diffusers
import torch
from torch import Tensor
from torch.nn import functional

from peers.alone import limit_vram, timed_row, write_report
from peers.tuned_diffusers import COMPILING, avoid_graph_breaks
from peers.tuning import torch_dtype
from peers.wan import PEER, build, latent_statistics, with_channels_last

TIMESTEP, SIGMA, TEXT_LENGTH, RATE = 799.0, 0.799, 512, 1e-4
BYTES_WITHOUT_CHECKPOINTING = 105e9  # of VRAM that a step at the paper's size needs, with a margin for cuDNN


def make_projector() -> torch.nn.Conv3d:
    """Returns pixel unshuffle and a linear layer, as one convolution."""
    return torch.nn.Conv3d(3, 16, (4, 2, 2), stride=(4, 2, 2))


def decode_unclamped(vae: Any, latent: Tensor) -> Tensor:
    pieces: list[Tensor] = []
    with vae.decoder.register_forward_hook(lambda _module, _inputs, piece: pieces.append(piece)):
        vae.decode(latent)
    return torch.cat(pieces, 2)


@dataclass
class TrainingStep:
    """Trains the DiT and the projector, whose weights are fp32. They compute in the type of the frozen VAE."""

    dit: Any
    projector: torch.nn.Module
    vae: Any
    prompt: Tensor
    frame_losses: Callable[[Tensor, Tensor], Tensor] | None = None  # besides the latent and pixel losses

    def __post_init__(self) -> None:
        self.weights = [*self.dit.parameters(), *self.projector.parameters()]
        self.optimizer = torch.optim.AdamW(self.weights, lr=RATE, fused=self.prompt.is_cuda or None)
        self.timestep = torch.tensor([TIMESTEP], device=self.prompt.device)
        self.mean, self.std = latent_statistics(self.vae)

    def loss(self, lq: Tensor, hq: Tensor) -> Tensor:
        dtype = self.vae.dtype
        target = (self.vae.encode(hq.to(dtype)).latent_dist.mean - self.mean) / self.std
        with torch.autocast(hq.device.type, dtype, enabled=dtype != torch.float32):
            latent = self.projector(torch.cat([lq[:, :, :1]] * 3 + [lq], 2))
            latent = latent - SIGMA * self.dit(latent, self.timestep, self.prompt).sample
        video = decode_unclamped(self.vae, (latent * self.std + self.mean).to(dtype)).float()
        loss = functional.mse_loss(latent.float(), target) + functional.mse_loss(video, hq)
        return loss + self.frame_losses(video, hq) if self.frame_losses else loss

    def __call__(self, samples: Sequence[tuple[Tensor, Tensor]]) -> tuple[float, float]:
        """Takes (LQ, HQ) pairs of [1, 3, frames, height, width] one at a time. Returns the loss and the gradient's norm."""
        losses = []
        for lq, hq in samples:
            loss = self.loss(lq, hq) / len(samples)
            loss.backward()
            losses.append(loss.detach())
        norm = torch.nn.utils.clip_grad_norm_(self.weights, 1.0)
        self.optimizer.step()
        self.optimizer.zero_grad()
        return torch.stack(losses).sum().item(), norm.item()


def compile_networks(dit: Any, vae: Any, losses: Any) -> None:
    """Compiles the parts that repeat, since unrolling the DiT's blocks or RAFT's iterations would take far longer."""
    dit.compile_repeated_blocks(**COMPILING)
    avoid_graph_breaks(vae)
    # Module.compile would also trace the hook of decode_unclamped, and compile again for each latent frame.
    for network in (vae.encoder, vae.decoder, losses.raft.feature_encoder, losses.raft.context_encoder, losses.raft.update_block):
        network.forward = torch.compile(network.forward, **COMPILING)
    losses.lpips = torch.compile(losses.lpips, **COMPILING)


def time_step(options: argparse.Namespace) -> None:
    """Times the 1.3B model with global heads, all four losses and no EMA, on samples that are already on the device."""
    from peers.frame_losses import FrameLosses  # not every user of this module needs torchvision

    dtype, (latents, rows, columns) = torch_dtype(options), options.grid or (5, 20, 40)
    on_gpu, settings = options.device != "cpu", f"{PEER}, {'compiled' if options.compile else 'eager'}, channels last"
    limit_vram(options)
    checkpoints = on_gpu and min(torch.cuda.mem_get_info(options.device)[0], 1e9 * (options.vram or math.inf)) < BYTES_WITHOUT_CHECKPOINTING
    with torch.device(options.device):
        dit = diffusers.WanTransformer3DModel(num_attention_heads=12, num_layers=options.layers or 30, ffn_dim=8960)
        vae = build(diffusers.AutoencoderKLWan, dtype).requires_grad_(False)
        step = TrainingStep(dit, make_projector(), vae, torch.randn(1, TEXT_LENGTH, 4096), FrameLosses(dtype))
        lq, hq = (torch.rand(1, 3, 4 * latents - 3, scale * rows, scale * columns) * 2 - 1 for scale in (4, 16))
    with_channels_last(vae)
    if options.compile:
        compile_networks(dit, vae, step.frame_losses)
    if on_gpu:
        torch.backends.cudnn.benchmark = True
        settings += ", with cuDNN's autotuner and fused AdamW"
    if checkpoints:
        dit.enable_gradient_checkpointing()
        settings += ", and gradient checkpointing of the DiT"
    row = timed_row("step", lambda: step([(lq, hq)] * options.batch), options.device, rounds=1)
    write_report(options, settings, stages=[row])
