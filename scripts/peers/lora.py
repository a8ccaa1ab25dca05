"""Times a latent-only LoRA step of rank 32 on blocks of Wan2.1-1.3B: oasis-train against diffusers with PEFT, in fp32.

oasis-train makes two steps. The first warms up, and makes B nonzero. The second is timed, and the peer takes the same
step from the first one's checkpoint. With global heads on both sides, the losses and gradients must agree.
"""
import argparse
import csv
import json
import re
import shutil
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
from peers.timing import ROOT, ROUNDS, Grid, describe_grid, print_medians, time_peer, torch_dtype
from peers.wan import PEER

RANK = 32
TOLERANCE = 1e-4  # of the relative errors of the loss and of the gradient
ROUTED_HEADS = ("global", "window", "intra", "global", "window")  # repeated over all heads, which leaves them unsorted
TARGETS = {"q": "to_q", "k": "to_k", "v": "to_v", "o": "to_out.0", "0": "net.0.proj", "2": "net.2"}
MODULES = {"self_attn": "attn1", "cross_attn": "attn2", "ffn": "ffn"}


class Step(NamedTuple):
    seconds: float
    loss: float
    gradient: Tensor  # of all trained parameters, in the order of the checkpoint


def prepare(options: argparse.Namespace, work: Path, grid: Grid, dit: Any, vae: Any) -> None:
    """Writes the start model, a head map, one packed sample and the configuration."""
    dit.save_pretrained(work / "transformer")
    vae.save_pretrained(work / "vae")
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
        # Without momentum, AdamW's first moment is the last gradient.
        "optimizer": {"rate": 1e-3, "warmup": 0, "beta1": 0, "clip": "off"},
    }
    (work / "train.yaml").write_text(yaml.safe_dump(config))
    run(options.bin / "oasis-convert", "wan", "--dit", work / "transformer", "--vae", work / "vae",
        "--prompt", work / "prompt.safetensors", work / "start")
    run("ffmpeg", "-f", "lavfi", "-i", f"testsrc2=size={width}x{height}", "-frames:v", frames, "-c:v", "ffv1", work / "clip.mkv")
    run(options.bin / "oasis-data", "pack", work / "packed", "--config", work / "train.yaml", "--samples", 1,
        "--set", f"data.train={work / 'clip.mkv'}")


def read_checkpoint(work: Path, step: int) -> tuple[dict[str, Any], dict[str, Tensor]]:
    folder = work / f"run/checkpoints/step-{step:08}"
    (shard,) = folder.glob("*.safetensors")
    return json.loads((folder / "state.json").read_text()), load_file(shard)


def step_oasis(options: argparse.Namespace, work: Path, head_map: object) -> Step:
    shutil.rmtree(work / "run", ignore_errors=True)
    run(options.bin / "oasis-train", "--config", work / "train.yaml", "--set", f"head_map={head_map}",
        "--device", "cpu", "--threads", options.threads)
    (first, _), (second, shard) = read_checkpoint(work, 1), read_checkpoint(work, 2)
    rows = csv.DictReader((work / "run/log.csv").read_text().splitlines())
    losses = [float(row["value"]) for row in rows if row["name"] == "loss"]
    return Step(second["seconds"] - first["seconds"], losses[1], shard["exp_avg"].clone())


class Peer:
    """The same step in diffusers with PEFT. Unlike ours, it does not include encoding the target."""

    def __init__(self, work: Path, dit: Any, vae: Any) -> None:
        self.work, self.dit = work, dit
        dit.requires_grad_(False).add_adapter(peft.LoraConfig(r=RANK, lora_alpha=RANK, target_modules=list(TARGETS.values())))
        self.projector = torch.nn.Conv3d(3, 16, (4, 2, 2), stride=(4, 2, 2))  # pixel unshuffle and a linear layer
        prompt = load_file(work / "prompt.safetensors")["prompt"]
        self.prompt = functional.pad(prompt, (0, 0, 0, PROMPT_TOKENS - 1))[None]
        sample = {key[:2]: value[None] / 127.5 - 1 for key, value in load_file(work / "packed/samples-000000.safetensors").items()}
        self.lq = torch.cat([sample["lq"][:, :, :1]] * 3 + [sample["lq"]], 2)
        mean, std = (torch.tensor(vae.config[key]).view(-1, 1, 1, 1) for key in ("latents_mean", "latents_std"))
        with torch.no_grad():
            self.target = (vae.encode(sample["hq"]).latent_dist.mean - mean) / std

    def parameter(self, name: str) -> Tensor:
        """Returns the counterpart of a parameter in our checkpoint."""
        factor = re.fullmatch(r"lora\.(blocks\.\d+)\.(\w+)\.(\w+)\.(lora_[AB])\.weight", name)
        if factor is None:
            return self.projector.get_parameter(name.removeprefix("projector.proj."))
        block, module, layer, kind = factor.groups()
        return self.dit.get_parameter(f"{block}.{MODULES[module]}.{TARGETS[layer]}.{kind}.default.weight")

    def step(self) -> Step:
        state, shard = read_checkpoint(self.work, 1)
        parameters = [self.parameter(name) for name, _ in state["parameters"]]
        torch.nn.utils.vector_to_parameters(shard["master"].clone(), parameters)
        optimizer, losses = torch.optim.AdamW(parameters), []
        optimizer.zero_grad()

        def train() -> None:
            latent = self.projector(self.lq)
            velocity = self.dit(latent, torch.tensor([PAPER.timestep]), self.prompt).sample
            losses.append(functional.mse_loss(latent - PAPER.sigma * velocity, self.target))
            losses[0].backward()
            optimizer.step()

        seconds = time_peer(train)
        return Step(seconds, losses[0].item(), torch.cat([each.grad.flatten() for each in parameters]))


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
    vae = diffusers.AutoencoderKLWan(base_dim=2)  # so narrow that the DiT takes nearly all the time
    routed, dense = [], []
    with tempfile.TemporaryDirectory(prefix="oasis-lora-") as folder:
        work = Path(folder)
        prepare(options, work, grid, dit, vae)
        peer = Peer(work, dit, vae)
        for index in range(ROUNDS):
            sparse = step_oasis(options, work, work / "routed.yaml")
            ours = step_oasis(options, work, "all_global")
            if index == 0:
                require_agreement(ours, peer.step())  # which also warms up the peer
            seconds = peer.step().seconds
            routed.append((sparse.seconds, seconds))
            dense.append((ours.seconds, seconds))
    for label, rounds in {"routed heads": routed, "global heads": dense}.items():
        print_medians(f"{describe_grid(grid)}, {label}", f"{PEER} with PEFT {peft.__version__}", rounds)
        print(f"  speed-up by round: {', '.join(f'{theirs / ours:.2f}' for ours, theirs in rounds)}")
