"""Exports in diffusers itself. Not named test_*, since scripts/test_pip_install runs those without diffusers."""

import importlib
from pathlib import Path
from typing import Any

import pytest
import safetensors.torch
import torch
from torch.testing import assert_close

import oasis_vsr as ov
from support import run, run_examples

diffusers: Any = importlib.import_module("diffusers")  # hidden from mypy, which would read all of it

HEAD_MAP = """format: 2
window: [3, 3, 5]
patterns: {column: "dx == 0"}
layers:
  - [global, intra, window, column]
  - [window, "window:1x3x3", column, global]
"""


@pytest.fixture
def wan() -> Path:
    """A miniature Wan2.1 that diffusers has written, with a prompt and a head map."""
    sizes = {"num_attention_heads": 4, "attention_head_dim": 16, "text_dim": 8, "freq_dim": 16, "ffn_dim": 32}
    diffusers.WanTransformer3DModel(num_layers=2, **sizes).save_pretrained("published")
    diffusers.AutoencoderKLWan(base_dim=8).save_pretrained("vae")
    run("oasis-convert", "wan", "--dit", "published", "--vae", "vae", "wan")
    safetensors.torch.save_file({"context": torch.randn(1, 8)}, "wan/empty_prompt.safetensors")
    card = Path("wan/model.yaml")
    card.write_text(card.read_text().replace("prompt: zeros", "prompt: t5_empty"))
    Path("wan/head_map.yaml").write_text(HEAD_MAP)
    run("oasis-convert", "verify", "--update", "wan")
    run("oasis-convert", "export", "--to", "diffusers", "--model", "wan", "--out", "export")
    return Path("wan")


def upscale(transformer: Any, lq: torch.Tensor) -> torch.Tensor:
    parts = ov.diffusers.Parts("export")
    latent = parts.project(lq)
    return parts.decode(latent - parts.sigma * transformer(latent, parts.timestep, parts.prompt).sample, lq)


def test_an_export_gives_our_frames_also_after_fine_tuning_and_import(wan: Path) -> None:
    lq = 2 * torch.rand(1, 3, 9, 16, 24) - 1
    expected = ov.load(wan)(lq)
    transformer = diffusers.WanTransformer3DModel.from_pretrained("export")
    unrouted = (upscale(transformer, lq) - expected).abs().max()
    ov.diffusers.apply_head_map(transformer, "export")
    routed = (upscale(transformer, lq) - expected).abs().max()
    print(f"largest difference: {routed:.1e} with the head map, {unrouted:.1e} without")
    assert routed < 1e-4 < unrouted

    run("oasis-convert", "import", "--model", wan, "--dit", "export", "same")
    assert_close(ov.load("same").state_dict(), ov.load(wan).state_dict(), rtol=0, atol=0)

    transformer.enable_gradient_checkpointing()
    losses = [upscale(transformer, clip).square().mean() for clip in (lq, lq[:, :, :5, :8])]
    torch.autograd.backward(losses)
    torch.optim.AdamW(transformer.parameters(), lr=1e-2).step()
    transformer.save_pretrained("tuned")
    run("oasis-convert", "import", "--model", "export/oasis", "--dit", "tuned", "back")
    tuned = ov.load("back")(lq)
    assert (tuned - expected).abs().max() > 1e-2
    assert_close(tuned, upscale(transformer, lq), rtol=0, atol=1e-4)


def test_the_examples_of_the_manual() -> None:
    found = run_examples(with_diffusers=True)
    assert_close(found["frames"], ov.load("oasis-tiny")(found["clip"]), rtol=0, atol=1e-4)
