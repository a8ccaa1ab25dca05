"""A very small training run, for the tests of training from Python."""

import csv
import runpy
import subprocess
import sys
from pathlib import Path
from typing import Any

import oasis_vsr as ov
from support import ROOT, execute, ffmpeg, make_clip, run, write_clip

EXAMPLES = ROOT / "examples/python"
# The learning rate is constant, so a run's weights do not depend on when train.steps was set.
CONFIG = """
output: run
start: start
head_map: all_global
precision: fp32
train: {parts: all, steps: 2}
batch: {global: 2, micro: 1}
data: {train: clip.mkv, frames: 5, width: 64, height: 64, threads: 1}
degradation: bicubic
loss: {latent: off, pixel: charbonnier, lpips: off, warp: off, flow: off}
optimizer: {lr: 1.0e-3, warmup: 0, schedule: constant, ema: off}
"""
# These shrink a bundled configuration to one small step.
SHORT = ["train.steps=1", "data.train=clip.mkv", "data.frames=5", "data.width=64", "data.height=64"]


def write_inputs(folder: Path) -> None:
    """Writes config.yaml, its clip and its start model."""
    write_clip(folder / "clip.mkv", make_clip(8, 96, 96))
    run("oasis-convert", "init", "--size", "nano", "--layers", "1", folder / "start")
    (folder / "config.yaml").write_text(CONFIG)


def write_pipeline(*operators: str) -> str:
    """Writes a degradation that applies `operators` before it shrinks the frames, and returns the setting for it."""
    Path("pipeline.yaml").write_text(f"degradation: {{pipeline: [{', '.join(operators)}, {{op: resize_to_target}}]}}")
    return "degradation=pipeline.yaml"


def write_test_set() -> str:
    """Writes a test set of one clip, and returns the setting that scores it."""
    for folder, size in (("set/GT", "64x64"), ("set/LQ", "16x16")):
        Path(folder).mkdir(parents=True)
        source = "-f", "lavfi", "-i", "mandelbrot=size=64x64"
        ffmpeg(*source, "-frames:v", 5, "-s", size, "-c:v", "ffv1", f"{folder}/a.mkv")
    return "evaluation={datasets: [set], metrics: [psnr]}"


def train(*overrides: str, device: str = "cpu", **functions: Any) -> ov.TrainingResult:
    return ov.train("config.yaml", overrides, device, **functions)


def command(script: str | Path, *options: str) -> list[str]:
    return [sys.executable, "-s", str(script), "--config", "config.yaml", "--device", "cpu", *options]


def run_script(script: str | Path, *options: str) -> subprocess.CompletedProcess[str]:
    return execute(*command(script, *options), capture_output=True, text=True)


def example(name: str) -> dict[str, Any]:
    """Runs a file of examples/python up to its call of `train_main`, and returns its variables."""
    return runpy.run_path(str(EXAMPLES / name))


def weights(output: str = "run") -> dict[str, bytes]:
    """The files of a finished run's model and critic."""
    files = [*Path(output).glob("model/*.safetensors"), *Path(output).glob("critic.safetensors")]
    assert files
    return {file.name: file.read_bytes() for file in files}


def logged(name: str, output: str = "run") -> dict[int, float]:
    """One curve of log.csv, by step."""
    with open(f"{output}/log.csv", encoding="utf-8") as log:
        return {int(step): float(value) for step, key, value in csv.reader(log) if key == name}
