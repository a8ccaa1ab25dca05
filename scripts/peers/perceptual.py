"""Times LPIPS against the authors' package, which runs in the channels-last layout with random weights."""
import argparse
import functools

import lpips
import torch

from peers.timing import compare_sides, time_oasis
from peers.tuning import torch_dtype


def compare_lpips(options: argparse.Namespace) -> None:
    layout = {"dtype": torch_dtype(options), "memory_format": torch.channels_last}
    network = lpips.LPIPS(net="vgg", pnet_rand=True, verbose=False).requires_grad_(False).to(**layout)
    output, reference = ((torch.rand(1, 3, options.height, options.width) * 2 - 1).to(**layout) for _ in range(2))
    passes = {"forward": lambda: network(output, reference),
              "with backward": lambda: network(output.detach().requires_grad_(), reference).sum().backward()}
    arguments = ["lpips", "--width", options.width, "--height", options.height, "--repeat", 1]
    for name, run in passes.items():
        compare_sides(f"{name}, {options.width}x{options.height}",
                      functools.partial(time_oasis, options, arguments, "passes", name), {"lpips": run})
