"""Trains a miniature OASIS in plain PyTorch and stores the trajectories that twin_test.cpp follows.

The PyTorch side shares no code with OASIS. It follows the paper's equations with diffusers' Wan
transformer and VAE, masked SDPA, the lpips package, torchvision's RAFT and torch's AdamW. Starting
weights and samples come from formulas that twin_run.h repeats, so the fixtures stay small.

Usage: make_fixtures.py [FOLDER]    (default: the folder of this script)
Needs: torch 2.11, torchvision 0.26, diffusers 0.43, lpips, safetensors
"""

from __future__ import annotations

import json
import math
import re
import sys
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

import lpips
import torch
import torch.nn.functional as F
from diffusers import AutoencoderKLWan, WanTransformer3DModel
from safetensors.torch import save_file
from torch import Tensor
from torchvision.models.optical_flow import raft_small

sys.path.insert(1, str(Path(__file__).resolve().parents[2] / "golden_suite"))
from recompute_fixtures import decode_unclamped, pattern_masks, project, route_heads, warp  # noqa: E402

Tensors = dict[str, Tensor]

HEADS = [["global", "intra", "window", "window"], ["window", "global", "intra", "global"]]
TEXT_DIM, TEXT_LENGTH, TIMESTEP, SIGMA = 16, 512, 799.0, 0.799
LOSS_WEIGHTS = {"latent": 1.0, "pixel": 1.0, "lpips": 1.0, "warp": 0.1, "frame_difference": 0.5}
WARMUP, EMA_DECAY = 2, 0.4  # The EMA's warm-up reaches this decay at the seventh update.
MILESTONES, GAMMA = [6, 9], 0.5
PROJECTOR_FACTOR, FFN_START = 10, 4
RECIPE = {  # the same settings as keys of OASIS
    "loss": {"pixel": "l1", "frame_difference": LOSS_WEIGHTS["frame_difference"]},
    "optimizer": {"schedule": "multistep", "milestones": MILESTONES, "gamma": GAMMA, "warmup": 0,
                  "groups": [{"match": "projector.*", "lr_factor": PROJECTOR_FACTOR},
                             {"match": "dit.blocks.*.ffn.*", "from_step": FFN_START}]},
}
STRIDE = 31  # of each tensor's update, every 31st value is stored


@dataclass(frozen=True)
class Case:
    size: int
    frames: int
    samples: int
    steps: int
    rate: float
    all_losses: bool = False
    autocast: bool = False  # also store the run under bf16 autocast
    recipe: bool = False  # train with RECIPE


CASES = {
    "all_losses": Case(size=128, frames=5, samples=1, steps=4, rate=1e-3, all_losses=True),
    # With three latent frames, a window head no longer sees every frame.
    "two_samples": Case(size=64, frames=9, samples=2, steps=5, rate=1e-3),
    # At this learning rate, an update is smaller than the spacing of bf16 values.
    "mixed_precision": Case(size=64, frames=5, samples=1, steps=10, rate=1e-4, autocast=True),
    # L1's gradient jumps where an error changes sign. At a rate of 1e-3, that amplifies rounding errors until two
    # runs of PyTorch itself differ by several percent.
    "recipe": Case(size=64, frames=5, samples=1, steps=12, rate=5e-5, recipe=True),
}


def value_range(name: str, tensor: Tensor) -> tuple[float, float]:
    if name == "context":  # a weak prompt would leave cross-attention with gradients below rounding
        return -16.0, 16.0
    if name.startswith("lin"):  # LPIPS's channel weights
        return 0.0, 0.2
    if name.endswith("gamma") or (tensor.ndim == 1 and name.endswith("weight")):  # norm gains
        return 0.8, 1.2
    if tensor.ndim == 1 or "scale_shift" in name:
        return -0.1, 0.1
    bound = round(1 / math.sqrt(tensor[0].numel()), 4)
    return -bound, bound


class Twin:
    """The networks. `recipes` holds the shape and value range of each tensor, by file and name."""

    def __init__(self) -> None:
        self.recipes: dict[str, dict[str, Any]] = {}
        self.dit = WanTransformer3DModel(num_attention_heads=len(HEADS[0]), attention_head_dim=16,
                                         num_layers=len(HEADS), ffn_dim=128, text_dim=TEXT_DIM, freq_dim=32)
        self.vae = AutoencoderKLWan(base_dim=4).requires_grad_(False)
        self.lpips = lpips.LPIPS(net="alex", pretrained=False, pnet_rand=True, verbose=False)
        self.lpips.eval().requires_grad_(False)
        self.raft = raft_small().eval().requires_grad_(False)
        self.projector = {"proj.weight": torch.empty(16, 48), "proj.bias": torch.empty(16)}
        self.prompt = torch.empty(1, TEXT_DIM)
        perceptual = self.lpips.state_dict()
        self.fill("dit", self.dit.state_dict())
        self.fill("vae", self.vae.state_dict())
        self.fill("projector", self.projector)
        self.fill("empty_prompt", {"context": self.prompt})
        self.fill("raft", self.raft.state_dict())
        self.fill("lpips_linear", {k: v for k, v in perceptual.items() if re.match(r"lin\d", k)})
        self.fill("lpips_trunk", {re.sub(r"net\.slice\d", "features", k): v
                                  for k, v in perceptual.items() if k.startswith("net.")})
        for weight in self.projector.values():
            weight.requires_grad_()

    def fill(self, file: str, tensors: Tensors) -> None:
        generator = torch.Generator().manual_seed(1)
        recipe = self.recipes[file] = {}
        for name, tensor in sorted(tensors.items()):
            low, high = value_range(name, tensor)
            tensor.uniform_(low, high, generator=generator)
            recipe[name] = [list(tensor.shape), low, high]

    def loss_terms(self, hq: Tensor, case: Case, autocast: bool) -> Tensors:
        mean = torch.tensor(self.vae.config.latents_mean).view(1, -1, 1, 1, 1)
        std = torch.tensor(self.vae.config.latents_std).view(1, -1, 1, 1, 1)
        prompt = F.pad(self.prompt, (0, 0, 0, TEXT_LENGTH - 1))[None]
        truth = hq[0].transpose(0, 1).contiguous()
        with torch.autocast("cpu", torch.bfloat16, enabled=autocast):
            z = project(hq[..., ::4, ::4], self.projector).float()
            z = z - SIGMA * self.dit(z, torch.tensor([TIMESTEP]), prompt).sample.float()  # eq. 4
            frames = decode_unclamped(self.vae, z * std + mean)[0].transpose(0, 1).float()
            target = (self.vae.encode(hq).latent_dist.mean.float() - mean) / std
        terms = {"latent": F.mse_loss(z, target), "pixel": F.mse_loss(frames, truth)}
        if case.recipe:
            terms |= {"pixel": F.l1_loss(frames, truth),
                      "frame_difference": F.l1_loss(frames.diff(dim=0), truth.diff(dim=0))}
        if case.all_losses:
            forward = self.raft(truth[:-1], truth[1:], num_flow_updates=20)[-1]
            backward = self.raft(truth[1:], truth[:-1], num_flow_updates=20)[-1]
            terms |= {"lpips": self.lpips(frames, truth).mean(), "warp": warp_loss(frames, forward, backward)}
        return terms | {"loss": sum(LOSS_WEIGHTS[name] * term for name, term in terms.items())}


def warp_loss(frames: Tensor, forward: Tensor, backward: Tensor) -> Tensor:
    """Eq. 10: a mean for each pair and direction, summed."""
    early, late = frames[:-1], frames[1:]
    return (F.l1_loss(warp(early, backward), late) + F.l1_loss(warp(late, forward), early)) * len(early)


def make_sample(case: Case, number: int) -> Tensor:
    """Two moving triangle waves in 8-bit codes, as [1, 3, T, H, W] in [-1, 1]."""
    c, t, y, x = torch.meshgrid(*map(torch.arange, (3, case.frames, case.size, case.size)), indexing="ij")
    first = (7 * x + 3 * y + 11 * t + 40 * c + 53 * number) % 254 - 127
    second = (2 * x + 13 * y + 29 * t + 90 * c) % 254 - 127
    return (first.abs() + second.abs())[None] / 127.5 - 1


def make_optimizer(weights: Tensors, case: Case) -> tuple[torch.optim.AdamW, torch.optim.lr_scheduler.LRScheduler]:
    groups: dict[tuple[float, float], list[Tensor]] = {}
    for name, weight in weights.items():
        factor = PROJECTOR_FACTOR if case.recipe and name.startswith("proj.") else 1
        decay = 0.01 if weight.ndim > 1 and "scale_shift" not in name else 0
        groups.setdefault((case.rate * factor, decay), []).append(weight)
    optimizer = torch.optim.AdamW(
        [{"params": members, "lr": rate, "weight_decay": decay} for (rate, decay), members in groups.items()],
        betas=(0.9, 0.999), eps=1e-8)
    if case.recipe:
        return optimizer, torch.optim.lr_scheduler.MultiStepLR(optimizer, MILESTONES, GAMMA)
    return optimizer, torch.optim.lr_scheduler.LambdaLR(optimizer, lambda step: min(1, step / WARMUP))


def train(case: Case, autocast: bool) -> Tensors:
    """`curve.NAME`: a value for each step; `raw.NAME` and `ema.NAME`: final minus starting weights."""
    twin = Twin()
    grid = (1 + case.frames // 4, case.size // 16, case.size // 16)
    route_heads(twin.dit, HEADS, pattern_masks(grid, window=(3, 5, 5)))
    weights = dict(twin.dit.named_parameters()) | twin.projector
    start = {name: weight.detach().clone() for name, weight in weights.items()}
    ema = {name: weight.clone() for name, weight in start.items()}
    optimizer, schedule = make_optimizer(weights, case)
    rows = []
    for step in range(case.steps):
        for name, weight in weights.items():
            weight.requires_grad_(not (case.recipe and ".ffn." in name and step < FFN_START))
        row: dict[str, float] = {}
        optimizer.zero_grad()
        for number in range(case.samples):
            terms = twin.loss_terms(make_sample(case, number), case, autocast)
            (terms["loss"] / case.samples).backward()
            row = {name: row.get(name, 0) + term.item() / case.samples for name, term in terms.items()}
        row["grad_norm"] = torch.nn.utils.clip_grad_norm_(weights.values(), 1.0).item()
        optimizer.step()
        schedule.step()
        decay = min(EMA_DECAY, (step + 1) / (step + 11))
        for name, weight in weights.items():
            ema[name].lerp_(weight.detach(), 1 - decay)
        rows.append(row)
        print(*(f"{name} {value:.6f}" for name, value in row.items()), flush=True)
    result = {f"curve.{name}": torch.tensor([row[name] for row in rows]) for name in rows[0]}
    for kind, final in (("raw", weights), ("ema", ema)):
        result |= {f"{kind}.{name}": (final[name].detach() - start[name]).flatten()[::STRIDE].clone()
                   for name in start}
    return result


def main() -> None:
    folder = Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).parent
    torch.set_num_threads(1)
    setup = {"heads": HEADS, "warmup": WARMUP, "ema": EMA_DECAY, "stride": STRIDE, "recipe": RECIPE,
             "cases": {name: asdict(case) for name, case in CASES.items()}, "weights": Twin().recipes}
    text = json.dumps(setup, separators=(",", ":"))
    (folder / "setup.json").write_text(re.sub(r'([\]}],)"', '\\1\n"', text) + "\n")
    for name, case in CASES.items():
        print(name)
        tensors = train(case, autocast=False)
        if case.autocast:
            tensors |= {f"autocast.{k}": v for k, v in train(case, autocast=True).items() if k.startswith("curve.")}
        save_file(tensors, folder / f"{name}.safetensors")


if __name__ == "__main__":
    main()
