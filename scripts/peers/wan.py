"""The 1.3B model and its parts against diffusers, with random weights."""
import argparse
import functools
import time
from collections.abc import Callable
from typing import Any

import diffusers
import torch

from peers.timing import Grid, compare_sides, describe_grid, time_oasis
from peers.tuning import attention_is_faster_in_fp32, fp32_attention, torch_dtype, uses_onednn

PEER = f"diffusers {diffusers.__version__} on torch {torch.__version__}"
DIT_GRID = (9, 45, 80)  # 33 frames of 720p
Network = Callable[[torch.Tensor], torch.Tensor]


def time_oasis_stage(options: argparse.Namespace, grid: Grid, stage: str, layers: int) -> float:
    """Returns the seconds that oasis-bench measures for `stage`, after a warm-up like the peer's."""
    frames, rows, columns = grid
    arguments: list[object] = ["model", "--model", "wan-1.3b", "--random", "--layers", layers]
    arguments += ["--routed", "42/17/41", "--last-stage", stage, "--repeat", 1]
    arguments += ["--frames", 4 * frames - 3, "--height", 4 * rows, "--width", 4 * columns]
    return time_oasis(options, arguments, "stages", stage)


def random_latent(grid: Grid, dtype: torch.dtype) -> torch.Tensor:
    frames, rows, columns = grid
    return torch.randn(1, 16, frames, 2 * rows, 2 * columns, dtype=dtype)


def build(network: type[torch.nn.Module], dtype: torch.dtype, **sizes: int) -> Any:
    """Creates the weights directly in `dtype`, since a temporary fp32 copy would count towards the peak RSS."""
    previous = torch.get_default_dtype()
    torch.set_default_dtype(dtype)
    try:
        return network(**sizes).eval().to(dtype)  # the cast is for the rotary tables
    finally:
        torch.set_default_dtype(previous)


class RandomDit(torch.nn.Module):
    """Blocks of the 1.3B model with a fixed timestep and prompt."""

    def __init__(self, layers: int, dtype: torch.dtype) -> None:
        super().__init__()
        self.dit = build(diffusers.WanTransformer3DModel, dtype, num_attention_heads=12, num_layers=layers, ffn_dim=8960)
        self.step, self.text = torch.tensor([749]), torch.randn(1, 512, 4096, dtype=dtype)

    def forward(self, latent: torch.Tensor) -> torch.Tensor:
        return self.dit(latent, self.step, self.text, return_dict=False)[0]


def tuned_dit(layers: int, dtype: torch.dtype) -> tuple[str, Network]:
    """Returns a description of the peer's settings, and a DiT whose attention runs in the faster type for this CPU."""
    in_fp32 = attention_is_faster_in_fp32(dtype)
    name = PEER + ", oneDNN for fp32 matmuls" * uses_onednn() + ", attention in fp32" * in_fp32
    return name, fp32_attention(in_fp32)(RandomDit(layers, dtype).forward)


def with_channels_last(network: torch.nn.Module) -> None:
    layouts = {4: torch.channels_last, 5: torch.channels_last_3d}
    for layer in network.modules():
        if isinstance(layer, torch.nn.Conv2d | torch.nn.Conv3d):
            layer.to(memory_format=layouts[layer.weight.dim()])


def latent_statistics(vae: Any) -> tuple[torch.Tensor, torch.Tensor]:
    """Returns the mean and standard deviation of the VAE's latent channels, by which the DiT's input is normalised."""
    mean, std = torch.tensor([vae.config.latents_mean, vae.config.latents_std], device=vae.device).view(2, -1, 1, 1, 1)
    return mean, std


def random_decoder(dtype: torch.dtype, *, channels_last: bool = False) -> Network:
    vae = build(diffusers.AutoencoderKLWan, dtype)
    del vae.encoder  # it is never used, so it should not count towards the peak RSS
    if channels_last:
        with_channels_last(vae)
    return lambda latent: vae.decode(latent).sample


def in_both_layouts(dtype: torch.dtype, run: Callable[[Network], object]) -> dict[str, Callable[[], object]]:
    return {name: functools.partial(run, random_decoder(dtype, channels_last=last))
            for name, last in {PEER: False, f"{PEER}, channels last,": True}.items()}


@torch.no_grad()
def compare_decoder(options: argparse.Namespace) -> None:
    grid, dtype = options.grid or (3, 16, 16), torch_dtype(options)
    latent = random_latent(grid, dtype)
    compare_sides(describe_grid(grid), lambda: time_oasis_stage(options, grid, "decode", 1),
                  in_both_layouts(dtype, lambda decode: decode(latent)))


def compare_blocks(options: argparse.Namespace, grid: Grid, layers: int, peer: str, run: Callable[[], object]) -> None:
    compare_sides(describe_grid(grid), lambda: time_oasis_stage(options, grid, "dit", layers), {peer: run})


@torch.no_grad()
def compare_dit(options: argparse.Namespace) -> None:
    grid, layers, dtype = options.grid or DIT_GRID, options.layers or 1, torch_dtype(options)
    (name, dit), latent = tuned_dit(layers, dtype), random_latent(grid, dtype)
    compare_blocks(options, grid, layers, f"{name},", lambda: dit(latent))


@torch.no_grad()
def time_whole_model(options: argparse.Namespace) -> tuple[str, dict[str, float]]:
    """Times one run, and returns the peer's description and the seconds under the keys of oasis-infer's report.

    The decoder is fastest with channels last, and unlike OASIS's, it is faster in bf16 than in fp32 where bf16 is the default.
    """
    dtype, (frames, rows, columns) = torch_dtype(options), options.grid
    lq = torch.rand(1, 3, 4 * frames - 3, 4 * rows, 4 * columns, dtype=dtype) * 2 - 1
    projector = torch.nn.Conv3d(3, 16, (4, 2, 2), stride=(4, 2, 2), dtype=dtype)  # pixel unshuffle and a linear layer
    decode = random_decoder(dtype, channels_last=True)  # first, so that the DiT can reuse the memory of the deleted encoder
    name, dit = tuned_dit(options.layers, dtype)

    start = time.perf_counter()
    latent = projector(torch.cat([lq[:, :, :1]] * 3 + [lq], 2))
    projected = time.perf_counter()
    latent = latent - 0.8 * dit(latent)
    restored = time.perf_counter()
    decode(latent)
    end = time.perf_counter()
    return f"{name}, channels last", {"dit": restored - projected, "decode": end - restored, "model": end - start}
