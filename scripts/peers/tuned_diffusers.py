"""Wan's DiT and decoder in diffusers, and TAEHV's decoder in PyTorch, with the settings that make them fastest on a GPU."""
import argparse
import functools
from typing import Any

import diffusers
import torch
from torch import Tensor

from peers import taehv
from peers.alone import limit_vram, timed_row, write_report
from peers.tuning import torch_dtype
from peers.wan import DIT_GRID, PEER, RandomDit, build, random_latent, with_channels_last

# Without the cache, block sizes are tuned again: an earlier run may have chosen them while other programs used the GPU.
COMPILING: dict[str, Any] = {"dynamic": False, "options": {"autotune_local_cache": False}}


def upsample_in_time(layer: Any, x: Tensor, feat_cache: list[Any], feat_idx: list[int]) -> Tensor:
    """Computes the same as diffusers' WanResample, which compares a tensor with a string, and so breaks a compiled graph."""
    (index,), past = feat_idx, feat_cache[feat_idx[0]]
    feat_idx[0] += 1
    if past is None:  # The first frame is not doubled, and later ones see zeros in its place.
        feat_cache[index] = torch.zeros_like(torch.cat([x, x], 2))
    else:
        feat_cache[index] = torch.cat([past, x], 2)[:, :, -2:].clone()
        x = layer.time_conv(x, past).unflatten(1, (2, -1)).movedim(1, 3).flatten(2, 3)
    return layer.resample(x.transpose(1, 2).flatten(0, 1)).unflatten(0, (len(x), -1)).transpose(1, 2)


def avoid_graph_breaks(vae: Any) -> None:
    for layer in vae.decoder.modules():
        if getattr(layer, "mode", "") == "upsample3d":
            layer.forward = functools.partial(upsample_in_time, layer)


def tune(dit: Any, vae: Any, light: taehv.Decoder, device: str, compiled: bool = False) -> str:
    """Changes the networks in place, and describes how."""
    with_channels_last(vae)
    avoid_graph_breaks(vae)
    torch.backends.cudnn.benchmark = True
    if compiled:
        dit.compile_repeated_blocks(**COMPILING)
        vae.decoder.compile(**COMPILING)
        light.apply_block = torch.compile(light.apply_block, **COMPILING)
    return f"{PEER}, {'compiled' if compiled else 'eager'}, channels last" + ", with cuDNN's autotuner" * (device != "cpu")


@torch.no_grad()
def time_diffusers(options: argparse.Namespace) -> None:
    dtype, device = torch_dtype(options), options.device
    limit_vram(options)
    with torch.device(device):  # initialising the random weights on a CPU would take minutes
        dit, vae = RandomDit(options.layers or 30, dtype), build(diffusers.AutoencoderKLWan, dtype)
        light = taehv.Decoder(dtype, torch.channels_last)
        latent = random_latent(options.grid or ((1, 4, 4) if device == "cpu" else DIT_GRID), dtype)
    del vae.encoder
    settings = tune(dit.dit, vae, light, device, compiled=device != "cpu" if options.compile is None else options.compile)
    stages = {"dit": lambda: dit(latent), "decode": lambda: vae.decode(latent), "taehv": lambda: light(latent[0].transpose(0, 1))}
    write_report(options, settings, diffusers=diffusers.__version__,
                 weights_bytes=sum(weight.nbytes for network in (dit, vae) for weight in network.parameters()),
                 stages=[timed_row(name, run, device) for name, run in stages.items()])
