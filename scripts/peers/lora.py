"""Times a latent-only LoRA step of rank 32 on blocks of Wan2.1-1.3B: oasis-train against diffusers with PEFT, in fp32.

The target latent comes from the projector, so that neither side runs a VAE. First, both sides take the second step of
one run, in which B is nonzero, with global heads. Their losses and gradients must agree.
"""
import argparse
import csv
import json
import re
import shutil
import statistics
import sys
import tempfile
from pathlib import Path
from typing import Any, NamedTuple

import diffusers
import peft
import torch
import yaml  # type: ignore[import-untyped]
from safetensors.torch import load_file, save_file
from torch import Tensor
from torch.nn import functional

from peers.parity import PAPER, PROMPT_TOKENS, SIZES, run
from peers.timing import ROOT, Grid, describe_grid, time_peer
from peers.tuning import torch_dtype
from peers.wan import PEER

RANK = 32
TOLERANCE = 1e-4  # of the relative errors of the loss and of the gradient
ROUTED_HEADS = ("global", "window", "intra", "global", "window")  # repeated over all heads, which leaves them unsorted
TARGETS = {"q": "to_q", "k": "to_k", "v": "to_v", "o": "to_out.0", "0": "net.0.proj", "2": "net.2"}
MODULES = {"self_attn": "attn1", "cross_attn": "attn2", "ffn": "ffn"}


class Step(NamedTuple):
    loss: float
    gradient: Tensor  # of all trained parameters, in the order of the checkpoint


def prepare(options: argparse.Namespace, work: Path, grid: Grid, dit: Any) -> None:
    """Writes the start model, a head map, one packed sample and the configuration."""
    dit.save_pretrained(work / "transformer")
    diffusers.AutoencoderKLWan(base_dim=2).save_pretrained(work / "vae")
    save_file({"prompt": 0.1 * torch.randn(1, dit.config.text_dim)}, work / "prompt.safetensors")
    heads = dit.config.num_attention_heads
    layers = [[ROUTED_HEADS[(heads * layer + head) % len(ROUTED_HEADS)] for head in range(heads)]
              for layer in range(len(dit.blocks))]
    (work / "routed.yaml").write_text(yaml.safe_dump({"format": 1, "window": [3, 5, 5], "layers": layers}))
    frames, height, width = 4 * grid[0] - 3, 16 * grid[1], 16 * grid[2]
    config = {
        "base": str(ROOT / "configs/fast-stage1.yaml"),
        "start": str(work / "start"),
        "output": str(work / "run"),
        "precision": "fp32",
        "projector_init": "keep",
        "lora": {"rank": RANK},
        "train": {"steps": 2, "save_every": 1, "keep_last": 2, "recompute": "off"},
        "batch": {"global": 1},
        "data": {"train": str(work / "packed"), "flip": False, "threads": 1, "frames": frames, "width": width, "height": height},
        "degradation": "bicubic",
        "loss": {"latent_target": "projector"},
        # Without momentum, AdamW's first moment is the last gradient.
        "optimizer": {"rate": 1e-3, "warmup": 0, "beta1": 0, "clip": "off"},
    }
    (work / "train.yaml").write_text(yaml.safe_dump(config))
    run(options.bin / "oasis-convert", "wan", "--dit", work / "transformer", "--vae", work / "vae",
        "--prompt", work / "prompt.safetensors", "--projector", "upsampled_8x", work / "start")
    run("ffmpeg", "-f", "lavfi", "-i", f"testsrc2=size={width}x{height}", "-frames:v", frames, "-c:v", "ffv1", work / "clip.mkv")
    run(options.bin / "oasis-data", "pack", work / "packed", "--config", work / "train.yaml", "--samples", 1,
        "--set", f"data.train={work / 'clip.mkv'}")


def read_checkpoint(work: Path, step: int) -> tuple[dict[str, Any], dict[str, Tensor]]:
    folder = work / f"run/checkpoints/step-{step:08}"
    (shard,) = folder.glob("*.safetensors")
    return json.loads((folder / "state.json").read_text()), load_file(shard)


def train_oasis(options: argparse.Namespace, work: Path, head_map: object, *more: object) -> None:
    run(options.bin / "oasis-train", "--config", work / "train.yaml", "--set", f"head_map={head_map}",
        "--device", "cpu", "--threads", options.threads, *more)


def second_step_of_oasis(options: argparse.Namespace, work: Path) -> Step:
    train_oasis(options, work, "all_global")
    rows = csv.DictReader((work / "run/log.csv").read_text().splitlines())
    losses = [float(row["value"]) for row in rows if row["name"] == "loss"]
    return Step(losses[1], read_checkpoint(work, 2)[1]["exp_avg"])


def time_oasis(options: argparse.Namespace, work: Path, head_map: object) -> float:
    """Returns the mean seconds of three steps after a warm-up. The first steps of a real run also decode a sample."""
    train_oasis(options, work, head_map, "--set", f"output={work / 'dry'}", "--dry-run", "--json", work / "dry.json")
    shutil.rmtree(work / "dry", ignore_errors=True)
    return json.loads((work / "dry.json").read_text())["step_seconds"]


class Peer:
    """Continues from the first checkpoint of oasis-train, in diffusers with PEFT."""

    def __init__(self, work: Path, dit: Any) -> None:
        self.dit = dit.requires_grad_(False)
        dit.add_adapter(peft.LoraConfig(r=RANK, lora_alpha=RANK, target_modules=list(TARGETS.values())))
        self.projector = torch.nn.Conv3d(3, 16, (4, 8, 8), stride=(4, 8, 8))  # pixel unshuffle and a linear layer
        self.prompt = functional.pad(load_file(work / "prompt.safetensors")["prompt"], (0, 0, 0, PROMPT_TOKENS - 1))[None]
        self.sample = {key[:2]: value / 127.5 - 1 for key, value in load_file(work / "packed/samples-000000.safetensors").items()}
        state, shard = read_checkpoint(work, 1)
        self.parameters = [self.counterpart(name) for name, _ in state["parameters"]]
        torch.nn.utils.vector_to_parameters(shard["master"].clone(), self.parameters)
        self.optimizer = torch.optim.AdamW(self.parameters)

    def counterpart(self, name: str) -> Tensor:
        factor = re.fullmatch(r"lora\.(blocks\.\d+)\.(\w+)\.(\w+)\.(lora_[AB])\.weight", name)
        if factor is None:
            return self.projector.get_parameter(name.removeprefix("projector.proj."))
        block, module, layer, kind = factor.groups()
        return self.dit.get_parameter(f"{block}.{MODULES[module]}.{TARGETS[layer]}.{kind}.default.weight")

    def project(self, video: Tensor) -> Tensor:
        return self.projector(torch.cat([video[:, :1]] * 3 + [video], 1)[None])

    def step(self) -> Step:
        self.optimizer.zero_grad()
        with torch.no_grad():
            target = self.project(self.sample["hq"])
        latent = self.project(functional.interpolate(self.sample["lq"], scale_factor=4, mode="bicubic"))
        velocity = self.dit(latent, torch.tensor([PAPER.timestep]), self.prompt).sample
        loss = functional.mse_loss(latent - PAPER.sigma * velocity, target)
        loss.backward()
        self.optimizer.step()
        return Step(loss.item(), torch.cat([each.grad.flatten() for each in self.parameters]))


def require_agreement(ours: Step, theirs: Step) -> None:
    loss_error = abs(ours.loss / theirs.loss - 1)
    gradient_error = float((ours.gradient - theirs.gradient).norm() / theirs.gradient.norm())
    print(f"relative error of the loss {loss_error:.1e}, and of the gradient {gradient_error:.1e}; tolerance {TOLERANCE:.0e}")
    if not (loss_error <= TOLERANCE and gradient_error <= TOLERANCE):
        sys.exit("lora: OASIS and PEFT differ by more than the tolerance, so their times are not comparable")


def compare_lora(options: argparse.Namespace) -> None:
    torch_dtype(options)
    grid = options.grid or (5, 20, 40)
    dit = diffusers.WanTransformer3DModel(**SIZES["1.3b"][0] | {"num_layers": options.layers or 2})
    with tempfile.TemporaryDirectory(prefix="oasis-lora-") as folder:
        work = Path(folder)
        prepare(options, work, grid, dit)
        second_step = second_step_of_oasis(options, work)
        peer = Peer(work, dit)
        require_agreement(second_step, peer.step())  # which also warms up the peer
        # A machine's speed drifts, so the peer is timed before, between and after the two runs of OASIS.
        ours, theirs = {}, [time_peer(peer.step)]
        for heads, head_map in {"routed": work / "routed.yaml", "global": "all_global"}.items():
            ours[heads] = time_oasis(options, work, head_map)
            theirs.append(time_peer(peer.step))
    median = statistics.median(theirs)
    print(f"{describe_grid(grid)}: {PEER} with PEFT {peft.__version__} {median:.2f} s ({min(theirs):.2f} to {max(theirs):.2f})")
    for heads, seconds in ours.items():
        print(f"OASIS with {heads} heads {seconds:.2f} s; speed-up {median / seconds:.2f}")
