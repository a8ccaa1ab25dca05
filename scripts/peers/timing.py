"""Functions that time OASIS and the peer that it is compared with."""
import argparse
import importlib
import json
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from types import ModuleType
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
ROUNDS = 3  # OASIS and the peer alternate, so that a change in the machine's speed affects both
HUGE_PAGES = "THP_MEM_ALLOC_ENABLE"  # 1 makes PyTorch request transparent huge pages for large tensors

Grid = tuple[int, int, int]  # tokens: frames, rows, columns; a token is 16x16 output pixels


def import_peer(module: str) -> ModuleType:
    """Imports a module of this package. Its PyTorch gets huge pages, but the programs that it starts do not."""
    os.environ[HUGE_PAGES] = "1"
    try:
        peer = importlib.import_module(f"peers.{module}")
        if "torch" in sys.modules:
            sys.modules["torch"].empty(1)  # PyTorch reads the variable once, at its first allocation
        return peer
    finally:
        del os.environ[HUGE_PAGES]


def default_precision(options: argparse.Namespace) -> str:
    """Returns the precision that the programs choose on --device, from the report of a tiny benchmark."""
    command = [options.bench, "attention", "--grid", 1, 1, 1, "--heads", 1, "--repeat", 1, "--device", options.device, "--json"]
    return json.loads(subprocess.check_output([*map(str, command)]))["precision"]


def openvino_settings(options: argparse.Namespace) -> dict[str, object]:
    import openvino  # not every peer needs it

    if options.precision.upper() not in openvino.Core().get_property("CPU", "OPTIMIZATION_CAPABILITIES"):
        raise SystemExit(f"OpenVINO has no {options.precision} on this CPU: use --precision fp32")
    return {"INFERENCE_NUM_THREADS": options.threads, "INFERENCE_PRECISION_HINT": options.precision.replace("fp", "f")}


def time_peer(run: Callable[[], object]) -> float:
    start = time.perf_counter()
    run()
    return time.perf_counter() - start


def bench(options: argparse.Namespace, arguments: list[object]) -> dict[str, Any]:
    command = [options.bench, *arguments, "--device", "cpu", "--precision", options.precision]
    return json.loads(subprocess.check_output([*map(str, command), "--threads", str(options.threads), "--json"]))


def time_oasis(options: argparse.Namespace, arguments: list[object], table: str, name: str) -> float:
    (row,) = (row for row in bench(options, arguments)[table] if row["name"] == name)
    return row["median_seconds"]


def print_medians(label: str, peer: str, rounds: list[tuple[float, float]]) -> None:
    ours, theirs = map(statistics.median, zip(*rounds))
    print(f"{label}: OASIS {ours:.3f} s; {peer} {theirs:.3f} s; speed-up {theirs / ours:.2f}", flush=True)


def compare_sides(label: str, ours: Callable[[], float], peers: Mapping[str, Callable[[], object]]) -> None:
    """Times OASIS alternately with the fastest of `peers`, which may be different settings of one program."""
    for run in peers.values():
        run()  # warm-up
    best = min(peers, key=lambda name: time_peer(peers[name])) if len(peers) > 1 else next(iter(peers))
    print_medians(label, best, [(ours(), time_peer(peers[best])) for _ in range(ROUNDS)])


def compare_frame(options: argparse.Namespace, name: str, model: Path, peers: Mapping[str, Callable[[], object]]) -> None:
    arguments = ["model", "--model", model, "--frames", 1, "--width", options.width, "--height", options.height, "--repeat", 1]
    compare_sides(f"{name}, {options.width}x{options.height}",
                  lambda: bench(options, arguments)["stages"][-1]["median_seconds"], peers)


def describe_grid(grid: Grid) -> str:
    return "{}x{}x{} tokens".format(*grid)
