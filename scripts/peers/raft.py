"""Times one flow of RAFT-large against torchvision's. Both have random weights and run 20 iterations."""
import argparse
import functools

import torch
from torchvision.models.optical_flow import raft_large

from peers.timing import ROUNDS, print_medians, time_oasis, time_peer
from peers.tuning import torch_dtype


def compare_raft(options: argparse.Namespace) -> None:
    # OASIS pads to multiples of 8 itself; torchvision needs padded frames.
    height, width = (side + -side % 8 for side in (options.height, options.width))
    pair = torch.rand(2, 3, height, width, dtype=torch_dtype(options)) * 2 - 1

    def network(layout: torch.memory_format) -> functools.partial[object]:
        """Returns a function of the number of iterations."""
        model = raft_large().eval().requires_grad_(False).to(memory_format=layout)
        return functools.partial(model, *pair.contiguous(memory_format=layout).chunk(2))

    peers = {"torchvision": network(torch.contiguous_format), "torchvision, channels last": network(torch.channels_last)}
    # A whole flow can take minutes, so the warm-up and the choice of the layout use fewer iterations.
    for run in peers.values():
        run(1)
    best = min(peers, key=lambda name: time_peer(functools.partial(peers[name], 4)))
    arguments = ["raft", "--width", options.width, "--height", options.height, "--repeat", 1]
    rounds = [(time_oasis(options, arguments, "passes", "flow"), time_peer(lambda: peers[best](20))) for _ in range(ROUNDS)]
    print_medians(f"RAFT-large, {options.width}x{options.height}", best, rounds)
