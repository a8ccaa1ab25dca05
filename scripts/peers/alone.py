"""Times a peer alone, on any device, and writes a report like that of oasis-bench. scripts/gpu_check reads it."""
import argparse
import json
import math
import statistics
from collections.abc import Callable
from typing import Any

import torch

from peers.timing import ROUNDS, time_peer

SHORTEST_SECONDS = 0.02  # of one measurement, as in oasis-bench


def limit_vram(options: argparse.Namespace) -> None:
    if options.vram:
        index = torch.device(options.device).index
        torch.cuda.set_per_process_memory_fraction(min(1.0, options.vram * 1e9 / torch.cuda.mem_get_info(index)[1]), index)


def timed_row(name: str, run: Callable[[], object], device: str, rounds: int = ROUNDS) -> dict[str, Any]:
    """Calls `run` once to compile and tune it. On a GPU, `peak_bytes` is what a later call allocates beyond what was held."""
    def seconds_per_call(calls: int) -> float:
        def run_and_wait() -> None:
            for _ in range(calls):
                run()
            if device != "cpu":
                torch.cuda.synchronize(device)

        return time_peer(run_and_wait) / calls

    row = {"name": name, "first_seconds": seconds_per_call(1)}
    if device != "cpu":
        torch.cuda.reset_peak_memory_stats(device)
    times = [seconds_per_call(1) for _ in range(rounds)]
    if min(times) < SHORTEST_SECONDS:
        times = [seconds_per_call(math.ceil(SHORTEST_SECONDS / min(times))) for _ in range(rounds)]
    if device != "cpu":
        row["peak_bytes"] = torch.cuda.max_memory_allocated(device) - torch.cuda.memory_allocated(device)
    return row | {"median_seconds": statistics.median(times)}


def write_report(options: argparse.Namespace, settings: str, **fields: object) -> None:
    report = {"torch": torch.__version__, "device": options.device, "precision": options.precision, "settings": settings, **fields}
    text = json.dumps(report, indent=1)
    if options.json:
        options.json.write_text(text)
    else:
        print(text)
