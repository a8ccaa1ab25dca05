"""Checks that oasis-infer gives the frames of Wan2.1's VAE and DiT in diffusers, with global and with routed heads.

Both sides encode the bicubic upscale of one clip, take one step with the DiT, and decode. The reference always runs in
fp32 and uses no code of OASIS: its heads are routed by masks in diffusers' own attention.
"""
import argparse
import functools
import json
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any, NamedTuple

import accelerate  # noqa: F401  (from_pretrained needs it; this import reports its absence early)
import cv2
import diffusers
import safetensors.torch
import torch
from torch import Tensor
from torch.nn import functional

from peers.timing import Grid, describe_grid
from peers.wan import PEER, latent_statistics

# The largest accepted RMS difference of the frames, as a fraction of the reference's standard deviation.
TOLERANCES = {"fp32": 2e-4, "fp16": 2e-2, "bf16": 1e-1}

PROMPT_TOKENS = 512  # Wan pads each prompt with zeros to this length
WINDOW = (3, 5, 5)
PATTERNS = ("global", "intra", "window")
DEFAULT_GRID = (3, 4, 6)  # large enough that the window excludes tokens along each axis

# The arguments of WanTransformer3DModel and of AutoencoderKLWan.
SIZES: dict[str, tuple[dict[str, int], dict[str, int]]] = {
    "small": ({"num_layers": 3, "num_attention_heads": 4, "attention_head_dim": 32, "ffn_dim": 256, "text_dim": 32}, {"base_dim": 8}),
    "1.3b": ({"num_layers": 30, "num_attention_heads": 12, "ffn_dim": 8960}, {}),
    "14b": ({"num_layers": 2, "num_attention_heads": 40, "ffn_dim": 13824}, {}),  # its width, with 2 of its 40 blocks
}

HeadMap = list[list[str]]  # the pattern of each head of each layer


class Step(NamedTuple):
    """The settings of the reference's one step."""

    filter: str  # that upscales the clip for the encoder
    timestep: int
    sigma: float


# The timestep and sigma are not passed to the converter, so that its defaults are checked too.
PAPER = Step("bicubic", 799, 0.799)


def save_random_weights(size: str, folder: Path, shard_size: str = "2GB") -> Path:
    """Saves a DiT and a VAE in the layout of Wan-AI/Wan2.1-T2V-1.3B-Diffusers."""
    dit, vae = SIZES[size]
    for part, network in {"transformer": diffusers.WanTransformer3DModel(**dit), "vae": diffusers.AutoencoderKLWan(**vae)}.items():
        for name, parameter in network.named_parameters():
            if "norm" in name:  # these start as constants, which would hide a norm that is swapped with another
                parameter.data += 0.3 * torch.randn_like(parameter)
        network.save_pretrained(folder / part, max_shard_size=shard_size)
    return folder


def find_weights(weights: str, work: Path) -> Path:
    if weights in SIZES:
        return save_random_weights(weights, work / "weights")
    for part in ("transformer", "vae"):
        if not Path(weights, part, "config.json").is_file():
            sys.exit(f"parity: {weights} has no {part}/config.json. --weights takes {', '.join(SIZES)}, "
                     "or a folder in the layout of Wan-AI/Wan2.1-T2V-1.3B-Diffusers.")
    return Path(weights)


def make_clip(grid: Grid) -> Tensor:
    """A smooth texture that pans by one pixel per frame, so that it has no scene cut: uint8 [frames, height, width, 3]."""
    frames, height, width = 4 * grid[0] - 3, 4 * grid[1], 4 * grid[2]
    texture = functional.interpolate(torch.rand(1, 3, grid[1], (width + frames) // 4), (height, width + frames), mode="bilinear")
    pixels = (255 * texture[0]).byte().permute(1, 2, 0)
    return torch.stack([pixels[:, shift:shift + width] for shift in range(frames)])


def pattern_masks(grid: Grid, device: str) -> dict[str, Tensor]:
    """For each pattern, the keys that each query attends to: bool [tokens, tokens]."""
    positions = torch.cartesian_prod(*(torch.arange(size, device=device) for size in grid))
    distances = [(axis[:, None] - axis).abs() for axis in positions.T]
    window = torch.stack([distance <= size // 2 for distance, size in zip(distances, WINDOW)]).all(0)
    return {"global": torch.ones_like(window), "intra": distances[0] == 0, "window": window}


def pass_mask(masks: list[Tensor], _attention: torch.nn.Module, arguments: tuple[Any, ...]) -> tuple[Any, ...]:
    hidden_states, context, _, rotary_embedding = arguments
    return hidden_states, context, torch.stack(masks)[None], rotary_embedding


def encode(vae: Any, clip: Tensor, step: Step) -> Tensor:
    mean, std = latent_statistics(vae)
    upscaled = functional.interpolate(clip.to(vae.device).permute(3, 0, 1, 2) / 127.5 - 1, scale_factor=4, mode=step.filter)
    return (vae.encode(upscaled[None]).latent_dist.mode() - mean) / std


def take_step(dit: Any, latent: Tensor, prompt: Tensor, step: Step) -> Tensor:
    context = functional.pad(prompt, (0, 0, 0, PROMPT_TOKENS - len(prompt)))[None].to(latent.device)
    return latent - step.sigma * dit(latent, torch.tensor([step.timestep], device=latent.device), context).sample


@torch.no_grad()
def run_diffusers(weights: Path, clip: Tensor, prompt: Tensor, head_map: HeadMap, grid: Grid, device: str,
                  step: Step = PAPER) -> dict[str, Tensor]:
    """Returns the frames for global and for routed heads: [frames, height, width, 3] in [-1, 1]."""
    torch.backends.cuda.matmul.allow_tf32 = torch.backends.cudnn.allow_tf32 = False
    dit = diffusers.WanTransformer3DModel.from_pretrained(weights / "transformer", local_files_only=True).to(device)
    vae = diffusers.AutoencoderKLWan.from_pretrained(weights / "vae", local_files_only=True).to(device)
    latent, (mean, std) = encode(vae, clip, step), latent_statistics(vae)

    def restore() -> Tensor:
        return vae.decode(take_step(dit, latent, prompt, step) * std + mean).sample[0].permute(1, 2, 3, 0).cpu()

    with_global_heads = restore()
    masks = pattern_masks(grid, device)
    for block, patterns in zip(dit.blocks, head_map):
        block.attn1.register_forward_pre_hook(functools.partial(pass_mask, [masks[pattern] for pattern in patterns]))
    return {"global": with_global_heads, "routed": restore()}


def run(*command: object) -> None:
    """Runs a program, and shows its output only if it fails."""
    result = subprocess.run([str(word) for word in command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if result.returncode != 0:
        sys.stderr.write(result.stdout)
    result.check_returncode()


def convert(programs: Path, weights: Path, prompt: Tensor, model: Path) -> None:
    """Creates a model that encodes its input with the VAE and is conditioned on `prompt`."""
    prompt_file = model.with_name("prompt.safetensors")
    safetensors.torch.save_file({"prompt": prompt}, prompt_file)
    run(programs / "oasis-convert", "wan", "--dit", weights / "transformer", "--vae", weights / "vae",
        "--prompt", prompt_file, "--encode-lq", PAPER.filter, model)


def write_head_map(model: Path, head_map: HeadMap) -> None:
    (model / "head_map.yaml").write_text(f"format: 1\nwindow: {list(WINDOW)}\nlayers: {json.dumps(head_map)}\n")


def run_oasis(options: argparse.Namespace, model: Path, clip: Tensor) -> Tensor:
    """Returns the frames of oasis-infer, from 16-bit PNGs: [frames, height, width, 3] in [-1, 1]."""
    height, width = clip.shape[1:3]
    with tempfile.TemporaryDirectory() as folder:
        source, result = Path(folder, "in"), Path(folder, "out")
        source.mkdir()
        for index, frame in enumerate(clip):
            cv2.imwrite(str(source / f"{index:06}.png"), frame.flip(-1).numpy())  # OpenCV's order is BGR
        run(options.bin / "oasis-infer", source, f"{result}/", "--model", model, "--no-photos", "--codec", "png16",
            "--color-fix", "none", "--chunk", len(clip), "--tile", f"{4 * width}x{4 * height}",
            "--device", options.device, "--precision", options.precision, "--threads", options.threads)
        frames = [torch.tensor(cv2.imread(str(path), cv2.IMREAD_UNCHANGED)) for path in sorted(result.glob("*.png"))]
    return torch.stack(frames).float().flip(-1) / 32767.5 - 1


def relative_error(frames: Tensor, reference: Tensor) -> float:
    return float((frames - reference).square().mean().sqrt() / reference.std())


def compare_parity(options: argparse.Namespace) -> None:
    torch.set_num_threads(options.threads)
    torch.manual_seed(0)
    grid, tolerance = options.grid or DEFAULT_GRID, TOLERANCES[options.precision]
    with tempfile.TemporaryDirectory(prefix="oasis-parity-") as folder:
        clip, weights, model = make_clip(grid), find_weights(options.weights, Path(folder)), Path(folder, "model")
        sizes = json.loads((weights / "transformer/config.json").read_text())
        prompt = 0.1 * torch.randn(1, sizes["text_dim"])
        head_map = [[PATTERNS[(layer + head) % len(PATTERNS)] for head in range(sizes["num_attention_heads"])]
                    for layer in range(sizes["num_layers"])]
        convert(options.bin, weights, prompt, model)
        ours = {"global": run_oasis(options, model, clip)}
        write_head_map(model, head_map)
        ours["routed"] = run_oasis(options, model, clip)
        theirs = run_diffusers(weights, clip, prompt, head_map, grid, options.device)  # last, since torch keeps its memory

    print(f"{options.weights}, {describe_grid(grid)}, {options.device}: OASIS in {options.precision}; {PEER} in fp32")
    errors = {heads: relative_error(ours[heads], theirs[heads]) for heads in theirs}
    for heads, error in errors.items():
        print(f"{heads} heads: relative RMS error {error:.1e}, tolerance {tolerance:.0e}")
    effect = relative_error(theirs["global"], theirs["routed"])
    print(f"routing changes diffusers' frames by {effect:.1e}" + (", so this run does not check it" if effect <= tolerance else ""))
    failed = [heads for heads, error in errors.items() if not error <= tolerance]  # NaN fails too
    if failed:
        sys.exit(f"parity: the frames differ by more than the tolerance with {' and '.join(failed)} heads")
