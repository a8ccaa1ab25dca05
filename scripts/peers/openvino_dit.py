"""Routed DiT blocks against diffusers' all-global ones, converted to OpenVINO. The conversion is not timed."""
import argparse

import openvino
import torch

from peers.timing import openvino_settings
from peers.tuning import torch_dtype
from peers.wan import DIT_GRID, RandomDit, compare_blocks, random_latent

TRACED_GRID = (3, 2, 4)  # tracing runs the network in PyTorch, so it gets a small input


@torch.no_grad()
def compare_openvino_dit(options: argparse.Namespace) -> None:
    settings = openvino_settings(options)
    torch_dtype(options)
    grid, layers = options.grid or DIT_GRID, options.layers or 1
    latent = random_latent(grid, torch.float32)
    model = openvino.convert_model(RandomDit(layers, torch.float32), example_input=random_latent(TRACED_GRID, torch.float32),
                                   input=list(latent.shape))
    compiled = openvino.compile_model(model, "CPU", settings)
    peer = "OpenVINO " + openvino.__version__.partition("-")[0]
    compare_blocks(options, grid, layers, peer, lambda: compiled(latent.numpy(), share_outputs=True))
