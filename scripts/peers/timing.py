"""Timing of both sides."""
import argparse
import json
import resource
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parents[2]
ROUNDS = 2  # in turns, so that a change in the machine's speed affects both sides
REPEATS = 2

Grid = tuple[int, int, int]  # tokens: frames, rows, columns; a token is 16x16 output pixels


class Times(NamedTuple):
    wall: float
    cpu: float  # in user mode, of all threads


def torch_dtype(options: argparse.Namespace) -> Any:
    """Also sets torch's threads and seed."""
    import torch  # not every peer needs it

    torch.set_num_threads(options.threads)
    torch.manual_seed(0)
    return {"fp32": torch.float32, "bf16": torch.bfloat16, "fp16": torch.float16}[options.precision]


def time_peer(run: Callable[[], object], repeats: int = 1) -> Times:
    start, cpu_start = time.perf_counter(), resource.getrusage(resource.RUSAGE_SELF).ru_utime
    for _ in range(repeats):
        run()
    cpu = resource.getrusage(resource.RUSAGE_SELF).ru_utime - cpu_start
    return Times((time.perf_counter() - start) / repeats, cpu / repeats)


def bench(options: argparse.Namespace, arguments: list[object]) -> dict[str, Any]:
    command = [options.bench, *arguments, "--device", "cpu", "--precision", options.precision]
    return json.loads(subprocess.check_output([*map(str, command), "--threads", str(options.threads), "--json"]))


def time_oasis(options: argparse.Namespace, arguments: list[object], table: str, name: str) -> Times:
    (row,) = (row for row in bench(options, arguments)[table] if row["name"] == name)
    return Times(row["median_seconds"], row["user_cpu_seconds"])


def print_times(grid: Grid, ours: Times, peer: str, theirs: Times) -> None:
    print("{}x{}x{} tokens".format(*grid))
    for clock, a, b in zip(("wall time", "CPU time"), ours, theirs):
        print(f"{clock}: OASIS {a:.3f} s; {peer} {b:.3f} s; speed-up " + (f"{b / a:.2f}" if a else "not measurable"))


def compare_frame(options: argparse.Namespace, name: str, model: Path, peers: dict[str, Callable[[], object]]) -> None:
    """Prints the shortest wall time of each side for one frame."""
    size = ["--frames", 1, "--width", options.width, "--height", options.height]
    for run in peers.values():
        run()  # warm-up
    rounds = []
    for _ in range(ROUNDS):
        total = bench(options, ["model", "--model", model, *size, "--repeat", REPEATS])["stages"][-1]
        rounds.append([total["min_seconds"], *(min(time_peer(run).wall for _ in range(REPEATS)) for run in peers.values())])
    ours, *theirs = map(min, zip(*rounds))
    results = [f"{peer} {seconds:.3f} s, speed-up {seconds / ours:.2f}" for peer, seconds in zip(peers, theirs)]
    print(f"{name}, {options.width}x{options.height}: OASIS {ours:.3f} s; " + "; ".join(results))
