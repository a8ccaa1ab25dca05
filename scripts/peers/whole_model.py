"""The whole 1.3B model with random weights: alternating runs of oasis-infer and diffusers.

Each run has its own process, and this one never imports torch, so each peak RSS belongs to one side.
"""
import argparse
import importlib.util
import json
import os
import statistics
import struct
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any, NamedTuple

from peers.timing import ROOT, ROUNDS, Grid

HEADS = 12
TEXT_WIDTH = 4096
RUN_PEER = ("import argparse, json, sys; from peers.timing import import_peer; "
            "print(json.dumps(import_peer('wan').time_whole_model(argparse.Namespace(**json.loads(sys.argv[1])))))")


class Run(NamedTuple):
    name: str
    dit_seconds: float
    decoder_seconds: float
    total_seconds: float  # includes the projector, but not loading the weights
    peak_bytes: int


def run_for_json(*command: object) -> tuple[Any, int]:
    """Returns the JSON that a command prints, and the peak RSS of its process in bytes."""
    words = [str(word) for word in command]
    with subprocess.Popen(words, stdout=subprocess.PIPE, cwd=ROOT / "scripts") as process:
        assert process.stdout is not None
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != 0:
        raise subprocess.CalledProcessError(process.returncode, words)
    return json.loads(output), usage.ru_maxrss * 1024


def head_map(layers: int) -> list[list[str]]:
    """Returns 40% global, 20% intra-frame and 40% window heads, spread evenly over the layers."""
    cycle = ["global", "window", "intra", "global", "window"]
    return [[cycle[(layer * HEADS + head) % len(cycle)] for head in range(HEADS)] for layer in range(layers)]


def make_model(programs: Path, layers: int, model: Path) -> None:
    command = [programs / "oasis-convert", "init", "--size", "wan-1.3b", "--precision", "bf16", "--layers", layers, model]
    subprocess.run([str(word) for word in command], check=True, stdout=sys.stderr)
    (model / "head_map.yaml").write_text(f"format: 1\nwindow: [3, 5, 5]\nlayers: {json.dumps(head_map(layers))}\n")
    # Converted Wan has a prompt of one row. The zero prompt of a new model would skip cross-attention.
    header = json.dumps({"context": {"dtype": "F32", "shape": [1, TEXT_WIDTH], "data_offsets": [0, 4 * TEXT_WIDTH]}})
    (model / "empty_prompt.safetensors").write_bytes(
        struct.pack("<Q", 256) + header.ljust(256).encode() + struct.pack("<f", 1) * TEXT_WIDTH)
    card = model / "model.yaml"
    card.write_text(card.read_text().replace("prompt: zeros", "prompt: t5_empty"))


def write_video(grid: Grid, path: Path) -> None:
    """Writes a slowly moving ramp, which has no scene cut and no repeated frame."""
    frames, height, width = 4 * grid[0] - 3, 4 * grid[1], 4 * grid[2]
    with path.open("wb") as file:
        file.write(f"YUV4MPEG2 W{width} H{height} F25:1 Ip A1:1 C420jpeg\n".encode())
        for frame in range(frames):
            luma = bytes(32 + abs((x + y + 2 * frame) % 360 - 180) for y in range(height) for x in range(width))
            file.write(b"FRAME\n" + luma + bytes([128]) * (height * width // 2))


def measure_oasis(options: argparse.Namespace, folder: Path) -> Run:
    report, peak = run_for_json(options.bin / "oasis-infer", folder / "in.y4m", folder / "out.mp4", "--model", folder / "model",
                                "--device", "cpu", "--precision", options.precision, "--threads", options.threads,
                                "--overwrite", "--json")
    seconds = report["seconds"]
    return Run(f"OASIS in {report['tiles']} tile(s)", seconds["dit"], seconds["decode"], seconds["model"], peak)


def measure_diffusers(options: argparse.Namespace) -> Run:
    settings = {key: getattr(options, key) for key in ("grid", "layers", "precision", "threads", "device")}
    (name, seconds), peak = run_for_json(sys.executable, "-B", "-c", RUN_PEER, json.dumps(settings))
    return Run(name, seconds["dit"], seconds["decode"], seconds["model"], peak)


def median_and_range(values: list[float], decimals: int) -> str:
    return f"{statistics.median(values):.{decimals}f} ({min(values):.{decimals}f} to {max(values):.{decimals}f})"


def print_table(pairs: list[tuple[Run, Run]]) -> None:
    """Prints a Markdown table of (OASIS, diffusers) pairs. Ratios are taken within each pair."""
    print("| | OASIS | diffusers | diffusers / OASIS |\n|---|--:|--:|--:|")
    for label, field, unit, decimals in (("DiT (s)", "dit_seconds", 1, 1), ("Decoder (s)", "decoder_seconds", 1, 1),
                                         ("Total (s)", "total_seconds", 1, 1), ("Peak RSS (GiB)", "peak_bytes", 2**30, 2)):
        ours, theirs = ([getattr(run, field) / unit for run in side] for side in zip(*pairs))
        ratios = [peer / own for own, peer in zip(ours, theirs)]
        print(f"| {label} | {median_and_range(ours, decimals)} | {median_and_range(theirs, decimals)} "
              f"| {median_and_range(ratios, 2)} |")


def compare_model(options: argparse.Namespace) -> None:
    for package in ("torch", "diffusers"):
        if importlib.util.find_spec(package) is None:
            raise ModuleNotFoundError(f"No module named '{package}'")
    options.grid, options.layers = options.grid or (5, 16, 16), options.layers or 30
    pairs: list[tuple[Run, Run]] = []
    with tempfile.TemporaryDirectory(prefix="oasis-compare-") as folder:
        make_model(options.bin, options.layers, Path(folder, "model"))
        write_video(options.grid, Path(folder, "in.y4m"))
        for number in range(1, ROUNDS + 1):
            pairs.append((measure_oasis(options, Path(folder)), measure_diffusers(options)))
            for run in pairs[-1]:
                print(f"pair {number} of {ROUNDS}: {run.name}: DiT {run.dit_seconds:.1f} s, decoder {run.decoder_seconds:.1f} s, "
                      f"total {run.total_seconds:.1f} s, peak RSS {run.peak_bytes / 2**30:.2f} GiB", flush=True)
    frames, rows, columns = options.grid
    print(f"\n{4 * frames - 3} output frames of {16 * columns}x{16 * rows}, without loading: "
          f"median (range) of {ROUNDS} alternating pairs\n")
    print_table(pairs)
