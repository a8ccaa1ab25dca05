"""LPIPS beside the authors' package in channels last, on random weights."""
import argparse
import statistics

import lpips
import torch

from peers.timing import bench, time_peer, torch_dtype

ROUNDS = REPEATS = 3


def compare_lpips(options: argparse.Namespace) -> None:
    layout = {"dtype": torch_dtype(options), "memory_format": torch.channels_last}
    network = lpips.LPIPS(net="vgg", pnet_rand=True, verbose=False).requires_grad_(False).to(**layout)
    output, reference = ((torch.rand(1, 3, options.height, options.width) * 2 - 1).to(**layout) for _ in range(2))
    passes = {"forward": lambda: network(output, reference),
              "with backward": lambda: network(output.detach().requires_grad_(), reference).sum().backward()}
    for run in passes.values():
        run()  # warm-up
    times: dict[str, list[tuple[float, float]]] = {name: [] for name in passes}
    for _ in range(ROUNDS):
        for row in bench(options, ["lpips", "--width", options.width, "--height", options.height, "--repeat", REPEATS])["passes"]:
            peer = statistics.median(time_peer(passes[row["name"]]).wall for _ in range(REPEATS))
            times[row["name"]].append((row["median_seconds"], peer))
    for name, rounds in times.items():
        ours, theirs = map(statistics.median, zip(*rounds))
        print(f"{name}, {options.width}x{options.height}: OASIS {ours:.3f} s; lpips {theirs:.3f} s; speed-up {theirs / ours:.2f}")
