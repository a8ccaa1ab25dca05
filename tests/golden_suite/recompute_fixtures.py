"""Recomputes the golden fixtures of the paper's method from their stored weights and inputs, without OASIS.

Wan's DiT and VAE are those of diffusers. The rest follows the paper's equations (arXiv 2509.23980) in plain PyTorch,
in float64. tests/golden/AREAS.md describes each area's tensors. Every `output.*` is compared, and no file is written.

Usage: recompute_fixtures.py [FOLDER]    (default: tests/golden)
Needs: torch 2.11, diffusers 0.43, safetensors
"""

from __future__ import annotations

import json
import math
import re
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from fractions import Fraction
from pathlib import Path
from typing import Any

import torch
import torch.nn.functional as F
from diffusers import AutoencoderKLWan, WanTransformer3DModel
from diffusers.loaders.single_file_utils import convert_wan_transformer_to_diffusers
from safetensors import safe_open
from torch import Tensor

Tensors = dict[str, Tensor]
Config = dict[str, Any]

GOLDEN = Path(__file__).resolve().parents[1] / "golden"


@dataclass
class Fixture:
    config: Config
    tolerances: dict[str, dict[str, float]]
    weights: Tensors
    inputs: Tensors
    outputs: Tensors


def with_prefix(prefix: str, tensors: Tensors) -> Tensors:
    return {name.removeprefix(prefix): tensor for name, tensor in tensors.items() if name.startswith(prefix)}


def read_fixture(path: Path) -> Fixture:
    """Weights and inputs require gradients, so that any of them can be differentiated."""
    with safe_open(path, "pt") as file:
        config, tolerances = (json.loads(file.metadata()[key]) for key in ("config", "tolerance"))
        tensors = {name: file.get_tensor(name).double().requires_grad_(not name.startswith("output.")) for name in file.keys()}
    return Fixture(config, tolerances, *(with_prefix(prefix, tensors) for prefix in ("weights.", "input.", "output.")))


def gradients(scalar: Tensor, tensors: Tensors) -> Tensors:
    return dict(zip(tensors, torch.autograd.grad(scalar, list(tensors.values()))))


# Wan's VAE

# Official names and those of diffusers, whose own converter handles only the published depth.
VAE_NAMES = {
    r"^conv1": "quant_conv", r"^conv2": "post_quant_conv", r"coder\.conv1": "coder.conv_in",
    r"head\.0": "norm_out", r"head\.2": "conv_out", "downsamples": "down_blocks", "shortcut": "conv_shortcut",
    r"middle\.0": "mid_block.resnets.0", r"middle\.1": "mid_block.attentions.0", r"middle\.2": "mid_block.resnets.1",
    r"residual\.0": "norm1", r"residual\.2": "conv1", r"residual\.3": "norm2", r"residual\.6": "conv2",
}


def rename_vae_weight(name: str, res_blocks: int) -> str:
    def up_block(layer: re.Match[str]) -> str:
        level, index = divmod(int(layer[1]), res_blocks + 2)
        return f"up_blocks.{level}." + (f"resnets.{index}" if index <= res_blocks else "upsamplers.0")

    for official, renamed in VAE_NAMES.items():
        name = re.sub(official, renamed, name)
    return re.sub(r"upsamples\.(\d+)", up_block, name)


def load_vae(config: Config, weights: Tensors) -> AutoencoderKLWan:
    sizes = {key: config[key] for key in ("z_dim", "dim_mult", "num_res_blocks", "attn_scales", "temperal_downsample")}
    vae = AutoencoderKLWan(base_dim=config["dim"], **sizes).double().requires_grad_(False)
    if "encoder" not in config["parts"]:
        vae.encoder = vae.quant_conv = None
    if "decoder" not in config["parts"]:
        vae.decoder = vae.post_quant_conv = None
    if config.get("keys") != "diffusers":
        weights = {rename_vae_weight(name, config["num_res_blocks"]): weight for name, weight in weights.items()}
    vae.load_state_dict(weights)
    return vae


def decode_unclamped(vae: AutoencoderKLWan, latent: Tensor) -> Tensor:
    """vae.decode without its clamp to [-1, 1]."""
    pieces: list[Tensor] = []
    with vae.decoder.register_forward_hook(lambda module, inputs, piece: pieces.append(piece)):
        vae.decode(latent)
    return torch.cat(pieces, 2)


def wan_vae(fixture: Fixture) -> Tensors:
    config, inputs = fixture.config, fixture.inputs
    vae = load_vae(config, fixture.weights)
    mean, std = (torch.tensor(config[key], dtype=torch.float64).view(-1, 1, 1, 1) for key in ("latents_mean", "latents_std"))
    results = {}
    if "video" in inputs:
        results["latent"] = (vae.encode(inputs["video"]).latent_dist.mean - mean) / std
    if "latent" in inputs:
        latent = inputs["latent"] * std + mean
        results["decoded"] = vae.decode(latent).sample if config["clamp"] else decode_unclamped(vae, latent)
    if "cotangent" in inputs:
        results |= gradients((results["decoded"] * inputs["cotangent"]).sum(), {"dlatent": inputs["latent"]})
    return results


# Wan's DiT


def make_dit(config: Config) -> WanTransformer3DModel:
    """Takes the official configuration or that of diffusers."""
    if "num_heads" in config:
        config = config | {"num_attention_heads": config["num_heads"], "attention_head_dim": config["dim"] // config["num_heads"],
                           "in_channels": config["in_dim"], "out_channels": config["out_dim"]}
    keys = ("num_attention_heads", "attention_head_dim", "in_channels", "out_channels", "num_layers", "ffn_dim", "freq_dim",
            "text_dim", "patch_size", "cross_attn_norm", "eps")
    dit = WanTransformer3DModel(**{key: config[key] for key in keys}).double()

    # Wan computes the timestep's sinusoid in float64. diffusers uses float32, which is off by up to 1e-4.
    def sinusoid(module: torch.nn.Module, arguments: tuple[Tensor], rounded: Tensor) -> Tensor:
        half = rounded.shape[1] // 2
        angles = arguments[0][:, None] * 10000 ** (-torch.arange(half, dtype=torch.float64) / half)
        return torch.cat([angles.cos(), angles.sin()], 1)

    dit.condition_embedder.timesteps_proj.register_forward_hook(sinusoid)
    return dit


def velocity(dit: WanTransformer3DModel, config: Config, weights: Tensors, latent: Tensor, t: Tensor, context: Tensor) -> Tensor:
    """The DiT's output for one latent. Wan pads the prompt with zeros, and does not mask them."""
    if "num_heads" in config:
        weights = convert_wan_transformer_to_diffusers(dict(weights))
    prompt = F.pad(context, (0, 0, 0, config["text_len"] - len(context)))
    state = weights | dict(dit.named_buffers())
    return torch.func.functional_call(dit, state, (latent[None], t, prompt[None]), strict=True).sample[0]


def wan_dit(fixture: Fixture) -> Tensors:
    return {"velocity": velocity(make_dit(fixture.config), fixture.config, fixture.weights, **fixture.inputs)}


# Attention patterns and routing


def pattern_masks(grid: Sequence[int], window: Sequence[int]) -> Tensors:
    """Eq. 5 to 7: the keys that each query may see. A window is cut at the grid's border."""
    positions = torch.cartesian_prod(*map(torch.arange, grid))
    distance = (positions[:, None] - positions[None]).abs()
    return {"global": distance[..., 0] >= 0, "intra": distance[..., 0] == 0,
            "window": (distance <= torch.tensor(window) // 2).all(-1)}


def route_heads(dit: WanTransformer3DModel, head_map: list[list[str]], masks: Tensors) -> None:
    """Gives each head of diffusers' self-attention the mask of its pattern."""
    def masked(plain: Callable[..., Tensor], mask: Tensor) -> Callable[..., Tensor]:
        return lambda attention, x, context, _, rope: plain(attention, x, context, mask, rope)

    for block, patterns in zip(dit.blocks, head_map, strict=True):
        block.attn1.processor = masked(block.attn1.processor, torch.stack([masks[pattern] for pattern in patterns])[None])


def routed_attention(fixture: Fixture) -> Tensors:
    config = fixture.config
    q, k, v, output_gradient = (fixture.inputs[name] for name in ("q", "k", "v", "do"))
    masks = pattern_masks(config["grid"], config["window"])
    mask = torch.stack([masks[pattern] for pattern in config["head_types"]])
    logits = (q @ k.mT * config["scale"]).masked_fill(~mask, -math.inf)
    output = logits.softmax(-1) @ v
    return {"o": output, "lse": logits.logsumexp(-1)} | gradients((output * output_gradient).sum(), {"dq": q, "dk": k, "dv": v})


def head_scores(logits: Tensor, mask: Tensor, eps: float) -> Tensors:
    """How much each head's attention changes under `mask`, as a mean over its queries (docs/routing.md)."""
    log_full = logits.log_softmax(-1)
    log_sparse = logits.masked_fill(~mask, -math.inf).log_softmax(-1)
    terms = {"forward_floor": log_full.exp() * (log_full - log_sparse.where(mask, math.log(eps))),
             "reverse": (log_sparse.exp() * (log_sparse - log_full)).where(mask, 0),
             "leaked_mass": log_full.exp().where(~mask, 0)}
    return {name: term.sum(-1).mean(-1) for name, term in terms.items()}


def assign_patterns(scores: Tensor, rho: float) -> Tensor:
    """Algorithm 1, from the scores [layers, heads, (intra, window)]. Returns 0 for global, 1 for intra and 2 for window."""
    best, pattern = scores.flatten(0, 1).min(-1)
    global_heads = math.ceil(Fraction(str(rho)) * len(best))  # exact: in floating point, 0.56 * 25 exceeds 14
    stays_global = best.argsort(stable=True)[len(best) - global_heads:]
    return (pattern + 1).index_fill(0, stays_global, 0).view(scores.shape[:2])


def routing(fixture: Fixture) -> Tensors:
    config = fixture.config
    videos = []
    for index, grid in enumerate(config["grids"]):
        logits = fixture.inputs[f"q.{index}"] @ fixture.inputs[f"k.{index}"].mT / math.sqrt(config["head_dim"])
        masks = pattern_masks(grid, config["window"])
        intra, window = (head_scores(logits, masks[pattern], config["eps"]) for pattern in ("intra", "window"))
        videos.append({name: torch.stack([intra[name], window[name]], -1) for name in intra})
    scores = {name: torch.stack([video[name] for video in videos]).mean(0) for name in videos[0]}
    return scores | {"assignment": assign_patterns(scores[config["score"]], config["rho"])}


# The projector and the one step


def project(video: Tensor, weights: Tensors, stride: int = 2) -> Tensor:
    """Eq. 3: unshuffling and a linear layer are one strided convolution. The first frame fills a group of four."""
    padded = torch.cat([video[..., :1, :, :]] * 3 + [video], -3)
    kernel = weights["proj.weight"].view(-1, 3, 4, stride, stride)
    return F.conv3d(padded, kernel, weights["proj.bias"], stride=(4, stride, stride))


def lq_latent(video: Tensor, weights: Tensors, config: Config) -> Tensor:
    if config["mode"] == "upsampled_8x":
        return project(F.interpolate(video, scale_factor=4, mode="bicubic"), weights, stride=8)
    return project(video, weights)


def projector(fixture: Fixture) -> Tensors:
    return {"latent": lq_latent(fixture.inputs["video"], fixture.weights, fixture.config)}


def one_step(fixture: Fixture) -> Tensors:
    config, weights, inputs = fixture.config, fixture.weights, fixture.inputs
    z_l = lq_latent(inputs["video"], with_prefix("projector.", weights), config["projector"])
    _, frames, height, width = z_l.shape
    dit = make_dit(config["dit"])
    route_heads(dit, config["head_map"], pattern_masks((frames, height // 2, width // 2), config["window"]))
    t = torch.tensor([config["t"]], dtype=torch.float64)
    z_h = z_l - config["sigma"] * velocity(dit, config["dit"], with_prefix("dit.", weights), z_l, t, inputs["context"])  # eq. 4
    if "dlatent" not in inputs:
        return {"latent": z_h}
    return {"latent": z_h} | gradients((z_h * inputs["dlatent"]).sum(), {f"grad.{name}": weight for name, weight in weights.items()})


# The losses


def warp(frames: Tensor, flow: Tensor, padding: str = "border") -> Tensor:
    """Samples frames [B, C, H, W] at each pixel plus its flow (dx, dy)."""
    height, width = frames.shape[2:]
    y, x = torch.meshgrid(torch.arange(height), torch.arange(width), indexing="ij")
    grid = torch.stack([(x + flow[:, 0]) / (width - 1), (y + flow[:, 1]) / (height - 1)], -1) * 2 - 1
    return F.grid_sample(frames, grid, padding_mode=padding, align_corners=True)


def warp_error(source: Tensor, target: Tensor, flow: Tensor, opposite_flow: Tensor, config: Config) -> Tensor:
    """One term of eq. 10. With `occlusion: fb`, a pixel counts only where the two flows cancel, as in DOVE."""
    def squared_length(vectors: Tensor) -> Tensor:
        return vectors.square().sum(1, keepdim=True)

    error = (warp(source, flow, config["padding_mode"]) - target).abs()
    if config["occlusion"] == "none":
        return error.mean()
    back = warp(opposite_flow, flow, "zeros")
    valid = (squared_length(flow + back) < 0.01 * (squared_length(flow) + squared_length(back)) + 0.5).expand_as(error)
    return (error * valid).sum() / valid.sum().clamp(min=1)


def losses(fixture: Fixture) -> Tensors:
    """Eq. 8 to 11. These fixtures give the flows and the value of LPIPS as inputs."""
    config, inputs = fixture.config, fixture.inputs
    frames = inputs["pred"].unbind(2)
    pairs = len(frames) - 1
    temporal = torch.zeros((), dtype=torch.float64)
    for t in range(pairs):
        forward, backward = inputs["flow_fw"][:, t], inputs["flow_bw"][:, t]
        temporal = temporal + warp_error(frames[t], frames[t + 1], backward, forward, config)
        temporal = temporal + warp_error(frames[t + 1], frames[t], forward, backward, config)
    if config["reduction"] == "mean_pairs":  # the mean of the terms of both directions
        temporal = temporal / max(2 * pairs, 1)
    latent, pixel = F.mse_loss(inputs["latent_pred"], inputs["latent"]), F.mse_loss(inputs["pred"], inputs["gt"])
    total = latent + pixel + inputs["lpips"] + config["lambda_warp"] * temporal
    terms = {"latent": latent[None], "pixel": pixel[None], "warp": temporal[None], "total": total}
    return terms | gradients(total, {"grad_pred": inputs["pred"], "grad_latent": inputs["latent_pred"]})


# The comparison

AREAS: dict[str, Callable[[Fixture], Tensors]] = {
    "wan_dit": wan_dit, "wan_dit_diffusers": wan_dit, "wan_vae": wan_vae, "wan_vae_diffusers": wan_vae, "projector": projector,
    "routed_attention": routed_attention, "routing": routing, "one_step": one_step, "losses": losses,
}


@dataclass(frozen=True, order=True)
class Deviation:
    """The element of an output that uses most of its tolerance."""

    fraction: float  # of the tolerance; above 1, the output disagrees
    text: str


def compare(name: str, found: Tensor | None, expected: Tensor, atol: float, rtol: float) -> Deviation:
    if found is None or found.shape != expected.shape:
        return Deviation(math.inf, f"{name}: no result of shape {list(expected.shape)} was computed")
    error = (found.detach() - expected).abs().flatten()
    allowed = (atol + rtol * expected.abs()).flatten()
    fractions = (error / allowed).where(error != 0, 0).nan_to_num(nan=math.inf)
    worst = fractions.argmax()
    return Deviation(float(fractions[worst]), f"{name}: error {error[worst]:.1e}, tolerance {allowed[worst]:.1e}")


def check_fixture(path: Path) -> list[Deviation]:
    fixture = read_fixture(path)
    results = AREAS[path.parent.name](fixture)
    return [compare(f"{path.stem}, {name}", results.get(name), expected, **(fixture.tolerances.get(name) or fixture.tolerances["*"]))
            for name, expected in fixture.outputs.items()]


def check_folder(folder: Path) -> int:
    """Prints each area's largest error and every disagreement, and returns the exit code."""
    fixtures = {area: sorted((folder / area).glob("*.safetensors")) for area in AREAS}
    if not any(fixtures.values()):
        sys.exit(f"error: {folder} has no fixtures in {', '.join(AREAS)}")
    disagreements = []
    for area, paths in fixtures.items():
        deviations = [deviation for path in paths for deviation in check_fixture(path)]
        disagreements += [f"{area}/{deviation.text}" for deviation in deviations if deviation.fraction > 1]
        if paths:
            print(f"{area:18}{len(paths):3} fixtures; closest to its tolerance: {max(deviations).text}", flush=True)
    print(*(f"DISAGREES {text}\n" for text in disagreements), sep="", end="")
    print("not recomputed:", ", ".join(sorted(path.name for path in folder.iterdir() if path.is_dir() and path.name not in AREAS)))
    print(f"{sum(map(len, fixtures.values()))} fixtures recomputed; {len(disagreements)} outputs disagree")
    return 1 if disagreements else 0


if __name__ == "__main__":
    torch.set_num_threads(1)
    sys.exit(check_folder(Path(sys.argv[1]) if len(sys.argv) > 1 else GOLDEN))
