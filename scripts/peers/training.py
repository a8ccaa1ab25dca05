"""Times a training step through the frozen Wan2.1 VAE on one CPU thread: first oasis-train, then plain PyTorch.

Both train the same two routed DiT blocks from the same random weights on the same sample, in fp32 with the latent
and pixel losses of configs/stage1.yaml. The VAE has its published size. The first step is a warm-up. The script
fails if the two disagree on a step's loss or gradient norm.
"""
import argparse
import copy
import csv
import math
import os
import re
import shutil
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

import diffusers
import torch
import torch.nn.functional as F
import yaml  # type: ignore[import-untyped]
from safetensors.torch import load_file

from peers.timing import ROOT, ROUNDS, print_medians
from peers.training_step import RATE, TEXT_LENGTH, TrainingStep, make_projector
from peers.tuning import choose_fp32_matmul
from peers.wan import PEER, with_channels_last

HEADS = [["global", "intra", "window", "window"], ["window", "global", "intra", "global"]]
TEXT_DIM, WARMUP, EMA_DECAY = 16, 4, 0.8


class Step(NamedTuple):
    loss: float
    grad_norm: float
    clock: float  # CPU seconds of the process at the end of the step, user and system


def random_t5() -> dict[str, torch.Tensor]:
    shapes: dict[str, tuple[int, ...]] = {"token_embedding": (4, TEXT_DIM), "norm": (TEXT_DIM,)}
    for i in range(24):
        shapes |= {f"blocks.{i}.{name}": (TEXT_DIM,) for name in ("norm1", "norm2")}
        matrices = ("attn.v", "attn.o", "ffn.gate.0", "ffn.fc1", "ffn.fc2")
        shapes |= {f"blocks.{i}.{name}": (TEXT_DIM, TEXT_DIM) for name in matrices}
    return {f"{name}.weight": torch.randn(shape) * 0.1 + (len(shape) == 1) for name, shape in shapes.items()}


def small_dit() -> Any:
    return diffusers.WanTransformer3DModel(
        num_attention_heads=len(HEADS[0]), num_layers=len(HEADS), ffn_dim=2048, text_dim=TEXT_DIM, freq_dim=32
    )


def prepare(options: argparse.Namespace, work: Path, dit: Any, vae: Any, loss: dict[str, str]) -> None:
    """Writes the start model, one packed sample and the configuration, which overrides the keys in `loss`."""
    dit.save_pretrained(work / "transformer")
    vae.save_pretrained(work / "vae")
    torch.save(random_t5(), work / "t5.pth")
    (work / "heads.yaml").write_text(yaml.safe_dump({"format": 1, "window": [3, 5, 5], "layers": HEADS}))
    size = {"frames": options.frames, "width": options.size, "height": options.size}
    config = {
        "base": str(ROOT / "configs/stage1.yaml"),
        "start": "start",
        "output": "run",
        "precision": "fp32",
        "projector_init": "keep",
        "head_map": "heads.yaml",
        "train": {"steps": options.steps},
        "batch": {"global": 1},
        "data": {"train": "packed", "flip": False, "threads": 1, "ahead": 2, **size},
        "loss": loss,
        "optimizer": {"rate": RATE, "warmup": WARMUP, "ema": EMA_DECAY},
    }
    (work / "train.yaml").write_text(yaml.safe_dump(config))
    convert = "wan --dit transformer --vae vae --t5 t5.pth --precision fp32 start".split()
    subprocess.run([options.bin / "oasis-convert", *convert], cwd=work, check=True)
    pack = [*"pack packed --config train.yaml --samples 1 --set".split(), f"data.train={options.videos}"]
    subprocess.run([options.bin / "oasis-data", *pack], cwd=work, check=True)


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def train_oasis(options: argparse.Namespace, work: Path) -> list[Step]:
    command = [options.bin / "oasis-train", *"--config train.yaml --device cpu --threads 1 --verbose".split()]
    clocks, log = [], ""
    with subprocess.Popen(command, cwd=work, stderr=subprocess.PIPE, text=True) as process:
        for line in process.stderr or ():
            log += line
            if re.search(r"step \d+: loss", line):
                clocks.append(cpu_seconds(process.pid))
    if process.returncode:
        raise SystemExit(f"oasis-train failed:\n{log}")
    rows = list(csv.DictReader((work / "run/log.csv").read_text().splitlines()))
    losses, norms = ([float(row["value"]) for row in rows if row["name"] == name] for name in ("loss", "grad_norm"))
    return [Step(*step) for step in zip(losses, norms, clocks, strict=True)]


def route_heads(dit: Any, grid: tuple[int, int, int]) -> None:
    """The paper's equations 5 to 7, as masks for diffusers' own attention."""
    tokens = torch.cartesian_prod(*map(torch.arange, grid))
    distance = (tokens[:, None] - tokens[None]).abs()
    masks = {
        "global": distance[..., 0] >= 0,
        "intra": distance[..., 0] == 0,
        "window": (distance <= torch.tensor([1, 2, 2])).all(-1),
    }

    def masked(plain: Callable[..., torch.Tensor], mask: torch.Tensor) -> Callable[..., torch.Tensor]:
        return lambda attention, x, context, _, rope: plain(attention, x, context, mask, rope)

    for block, patterns in zip(dit.blocks, HEADS):
        block.attn1.processor = masked(block.attn1.processor, torch.stack([masks[name] for name in patterns])[None])


def train_pytorch(options: argparse.Namespace, work: Path, dit: Any, vae: Any,
                  frame_losses: Callable[[torch.Tensor, torch.Tensor], torch.Tensor] | None = None) -> list[Step]:
    route_heads(dit, (1 + options.frames // 4, options.size // 16, options.size // 16))
    projector, stored = make_projector(), load_file(work / "start/projector.safetensors")
    projector.load_state_dict({name: stored[f"proj.{name}"].view_as(weight) for name, weight in projector.named_parameters()})
    prompt = F.pad(load_file(work / "start/empty_prompt.safetensors")["context"], (0, 0, 0, TEXT_LENGTH - 1))[None]
    sample = {k[:2]: v[None] / 127.5 - 1 for k, v in load_file(work / "packed/samples-000000.safetensors").items()}
    take_step = TrainingStep(dit, projector, vae, prompt, frame_losses)
    ema = [weight.detach().clone() for weight in take_step.weights]
    schedule = torch.optim.lr_scheduler.LambdaLR(take_step.optimizer, lambda step: min(1, step / WARMUP))
    steps = []
    for _ in range(options.steps):
        loss, norm = take_step([(sample["lq"], sample["hq"])])
        schedule.step()
        for average, weight in zip(ema, take_step.weights):
            average.lerp_(weight.detach(), 1 - EMA_DECAY)
        steps.append(Step(loss, norm, time.process_time()))
    return steps


def seconds_per_step(steps: list[Step]) -> float:
    return statistics.median(b.clock - a.clock for a, b in zip(steps, steps[1:]))


def time_round(options: argparse.Namespace, work: Path, dit: Any, vaes: list[Any]) -> tuple[float, float]:
    ours = train_oasis(options, work)
    shutil.rmtree(work / "run")
    runs = [train_pytorch(options, work, copy.deepcopy(dit), vae) for vae in vaes]
    for a, b in (pair for theirs in runs for pair in zip(ours, theirs, strict=True)):
        if not (math.isclose(a.loss, b.loss, rel_tol=1e-2) and math.isclose(a.grad_norm, b.grad_norm, rel_tol=1e-2)):
            raise SystemExit(f"OASIS and PyTorch differ by more than 1%, so their times are not comparable: {a}, {b}")
    return seconds_per_step(ours), min(map(seconds_per_step, runs))


def compare_training(options: argparse.Namespace) -> None:
    torch.set_num_threads(1)
    choose_fp32_matmul()
    torch.manual_seed(0)
    dit, vae = small_dit(), diffusers.AutoencoderKLWan().requires_grad_(False)
    with tempfile.TemporaryDirectory() as folder:
        prepare(options, Path(folder), dit, vae, {"lpips": "off", "warp": "off"})
        last = copy.deepcopy(vae)
        with_channels_last(last)
        rounds = [time_round(options, Path(folder), dit, [vae, last]) for _ in range(ROUNDS)]
    print_medians("CPU time per step", f"{PEER}, in its faster layout,", rounds)
