"""The 1.3B model and its parts against diffusers, with random weights."""
import argparse
import functools
import json
import statistics
import time
from collections.abc import Callable

import diffusers
import torch

from peers.timing import Grid, compare_sides, describe_grid, time_oasis, time_peer, torch_dtype

PEER = f"diffusers {diffusers.__version__} on torch {torch.__version__}"
Network = Callable[[torch.Tensor], torch.Tensor]


def time_oasis_stage(options: argparse.Namespace, grid: Grid, stage: str, layers: int) -> float:
    """Returns the seconds that oasis-bench measures for `stage`."""
    frames, rows, columns = grid
    arguments: list[object] = ["model", "--model", "wan-1.3b", "--random", "--layers", layers]
    arguments += ["--routed", "42/17/41", "--last-stage", stage, "--once"]
    arguments += ["--frames", 4 * frames - 3, "--height", 4 * rows, "--width", 4 * columns]
    return time_oasis(options, arguments, "stages", stage)


def random_latent(grid: Grid, dtype: torch.dtype) -> torch.Tensor:
    frames, rows, columns = grid
    return torch.randn(1, 16, frames, 2 * rows, 2 * columns, dtype=dtype)


def random_dit(layers: int, dtype: torch.dtype) -> Network:
    dit = diffusers.WanTransformer3DModel(num_attention_heads=12, num_layers=layers, ffn_dim=8960).eval().to(dtype)
    step, text = torch.tensor([749]), torch.randn(1, 512, 4096, dtype=dtype)
    return lambda latent: dit(latent, step, text).sample


def with_channels_last(network: torch.nn.Module) -> None:
    layouts = {4: torch.channels_last, 5: torch.channels_last_3d}
    for layer in network.modules():
        if isinstance(layer, torch.nn.Conv2d | torch.nn.Conv3d):
            layer.to(memory_format=layouts[layer.weight.dim()])


def random_decoder(dtype: torch.dtype, *, channels_last: bool = False) -> Network:
    vae = diffusers.AutoencoderKLWan().eval().to(dtype)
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


@torch.no_grad()
def compare_dit(options: argparse.Namespace) -> None:
    grid, layers, dtype = options.grid or (9, 45, 80), options.layers or 1, torch_dtype(options)
    dit, latent = random_dit(layers, dtype), random_latent(grid, dtype)
    compare_sides(describe_grid(grid), lambda: time_oasis_stage(options, grid, "dit", layers), {PEER: lambda: dit(latent)})


@torch.no_grad()
def time_whole_model(options: argparse.Namespace) -> dict[str, float]:
    """Times one run, and returns the seconds under the keys of oasis-infer's report. Channels last is the faster layout."""
    dtype, (frames, rows, columns) = torch_dtype(options), options.grid
    lq = torch.rand(1, 3, 4 * frames - 3, 4 * rows, 4 * columns, dtype=dtype) * 2 - 1
    projector = torch.nn.Conv3d(3, 16, (4, 2, 2), stride=(4, 2, 2), dtype=dtype)  # pixel unshuffle and a linear layer
    dit, decode = random_dit(options.layers, dtype), random_decoder(dtype, channels_last=True)

    start = time.perf_counter()
    latent = projector(torch.cat([lq[:, :, :1]] * 3 + [lq], 2))
    projected = time.perf_counter()
    latent = latent - 0.8 * dit(latent)
    restored = time.perf_counter()
    decode(latent)
    end = time.perf_counter()
    return {"dit": restored - projected, "decode": end - restored, "model": end - start}


@torch.inference_mode()
def time_diffusers(options: argparse.Namespace) -> None:
    on_cpu, dtype = options.device == "cpu", torch_dtype(options)

    def timed(name: str, network: Network) -> dict[str, object]:
        latent = random_latent(options.grid or ((1, 4, 4) if on_cpu else (9, 45, 80)), dtype)

        def run() -> None:
            network(latent)
            if not on_cpu:
                torch.cuda.synchronize(options.device)

        run()
        return {"name": name, "median_seconds": statistics.median(time_peer(run) for _ in range(3))}

    with torch.device(options.device):  # initialising the random weights on a CPU would take minutes
        rows = [timed("dit", random_dit(options.layers or 30, dtype)), timed("decode", random_decoder(dtype))]
    report = json.dumps({"diffusers": diffusers.__version__, "torch": torch.__version__, "stages": rows}, indent=1)
    if options.json:
        options.json.write_text(report)
    else:
        print(report)
