"""Checks that the peers which scripts/gpu_check times do the same work as OASIS: on the same small weights, in fp32 on a CPU."""
import argparse
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest import mock

import diffusers
import torch
from safetensors.torch import save_file
from torch import Tensor
from torch.nn import functional

from peers import attention, parity, taehv, training
from peers.frame_losses import FrameLosses
from peers.tuned_diffusers import tune
from peers.tuning import torch_dtype
from peers.wan import latent_statistics

TOLERANCE = 1e-3  # of each relative error; a window that is too narrow gives 8e-3


def random_taehv() -> taehv.Decoder:
    """The default initialisation would give almost constant, black frames."""
    decoder = taehv.Decoder(torch.float32, torch.channels_last)
    for name, weight in decoder.state_dict().items():
        if name.endswith("weight"):
            weight *= 1.5
    decoder.last.bias.data += 0.5
    return decoder


@torch.no_grad()
def errors_of_frames(options: argparse.Namespace, work: Path) -> dict[str, float]:
    grid, weights, light = parity.DEFAULT_GRID, parity.save_random_weights("small", work / "weights"), random_taehv()
    dit = diffusers.WanTransformer3DModel.from_pretrained(weights / "transformer")
    vae = diffusers.AutoencoderKLWan.from_pretrained(weights / "vae")
    clip, prompt = parity.make_clip(grid), 0.1 * torch.randn(1, dit.config.text_dim)
    latent, (mean, std) = parity.encode(vae, clip, parity.PAPER), latent_statistics(vae)
    tune(dit, vae, light, "cpu")

    def error(model: str, decode: Callable[[Tensor], Tensor]) -> float:
        frames = decode(parity.take_step(dit, latent, prompt, parity.PAPER))
        return parity.relative_error(parity.run_oasis(options, work / model, clip), frames.clamp(-1, 1))

    def decode_wan(restored: Tensor) -> Tensor:
        return vae.decode(restored * std + mean).sample[0].permute(1, 2, 3, 0)

    parity.convert(options.bin, weights, prompt, work / "wan")
    save_file({name: weight.contiguous() for name, weight in light.state_dict().items()}, work / "taehv.safetensors")
    parity.run(options.bin / "oasis-convert", "decoder", "--model", work / "wan", "--weights", work / "taehv.safetensors", work / "light")
    errors = {"diffusers": error("wan", decode_wan),
              "TAEHV": error("light", lambda restored: 2 * light(restored[0].transpose(0, 1)).permute(0, 2, 3, 1) - 1)}

    dense, flex = functional.scaled_dot_product_attention, attention.compiled_flex(attention.window_block_mask(grid, 16))

    def attend(query: Tensor, key: Tensor, value: Tensor, **_: Any) -> Tensor:
        return (dense if key.size(2) == parity.PROMPT_TOKENS else flex)(query, key, value)

    parity.write_head_map(work / "wan", [["window"] * dit.config.num_attention_heads] * len(dit.blocks))
    with mock.patch.object(functional, "scaled_dot_product_attention", attend):
        restored = parity.take_step(dit, latent, prompt, parity.PAPER)
    return errors | {"FlexAttention": parity.relative_error(parity.run_oasis(options, work / "wan", clip), decode_wan(restored))}


def errors_of_training(options: argparse.Namespace, work: Path) -> dict[str, float]:
    dit, vae = training.small_dit(), diffusers.AutoencoderKLWan(base_dim=8).requires_grad_(False)
    losses = FrameLosses(torch.float32)
    files = {"lpips_trunk": {f"features.{name}": weight for name, weight in losses.vgg.state_dict().items()},
             "lpips_linear": {f"lin{index}.model.1.weight": weight for index, weight in enumerate(losses.linear.values())},
             "raft": losses.raft.state_dict()}
    for key, tensors in files.items():
        save_file({name: tensor.contiguous() for name, tensor in tensors.items()}, work / f"{key}.safetensors")
    training.prepare(options, work, dit, vae, {key: f"{key}.safetensors" for key in files})
    pairs = list(zip(training.train_oasis(options, work), training.train_pytorch(options, work, dit, vae, losses), strict=True))
    return {"training loss": max(abs(ours.loss / theirs.loss - 1) for ours, theirs in pairs),
            "gradient norm": max(abs(ours.grad_norm / theirs.grad_norm - 1) for ours, theirs in pairs)}


def check_agreement(options: argparse.Namespace) -> None:
    torch_dtype(options)
    with tempfile.TemporaryDirectory(prefix="oasis-agreement-") as folder:
        errors = errors_of_frames(options, Path(folder)) | errors_of_training(options, Path(folder))
    print("relative errors: " + ", ".join(f"{name} {error:.1e}" for name, error in errors.items()))
    if failed := [name for name, error in errors.items() if not error <= TOLERANCE]:  # NaN fails too
        sys.exit(f"error: these differ from OASIS by more than {TOLERANCE:g}: {', '.join(failed)}")
