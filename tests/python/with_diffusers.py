"""Exports in diffusers itself. Not named test_*, since scripts/test_pip_install runs those without diffusers."""

import importlib
import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
import safetensors.torch
import torch
from torch.nn.attention import SDPBackend, sdpa_kernel
from torch.testing import assert_close
from torch.utils.flop_counter import FlopCounterMode

import oasis_vsr as ov
from small_run import train, write_test_set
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


class EveryHook(ov.Adapter):
    def __init__(self, _: Mapping[str, Any], dit: ov.DitSizes) -> None:
        super().__init__()
        self.from_lq = torch.nn.Conv3d(3, dit.in_channels, (1, 2, 2), stride=(4, 2, 2))
        self.over_time = torch.nn.MultiheadAttention(dit.dim, 2)
        self.fuse = torch.nn.Conv3d(2 * dit.in_channels, dit.in_channels, 3, padding=1)

    def after_projector(self, z_l: torch.Tensor, lq: torch.Tensor) -> Any:
        return z_l + self.from_lq(lq)

    def after_block(self, tokens: torch.Tensor, block: int, grid: ov.TokenGrid) -> Any:
        x = tokens.view(grid.frames, -1, tokens.size(2))
        return tokens + self.over_time(x, x, x, need_weights=False)[0].view_as(tokens)

    def after_step(self, z_h: torch.Tensor, z_l: torch.Tensor) -> Any:
        return z_h + self.fuse(torch.cat([z_h, z_l], 1))


@pytest.mark.usefixtures("training_inputs", "wan")
def test_the_stored_cost_is_that_of_torchs_counter_on_a_twin() -> None:
    run("oasis-convert", "wan", "--dit", "published", "--vae", "vae", "global")
    ov.register_adapter("every_hook", EveryHook)
    train("start=global", "adapter.name=every_hook", "train.parts=adapter", "train.steps=1", write_test_set())
    cost = json.loads(Path("run/evaluation/set.json").read_text())["cost"]

    dit = diffusers.WanTransformer3DModel.from_pretrained("published").to("meta")
    vae = diffusers.AutoencoderKLWan.from_pretrained("vae").to("meta")
    adapter = EveryHook({}, ov.DitSizes(64, 2, 4, 16, 32, 16, 8, 16, 16)).to("meta")
    projector = torch.nn.Conv3d(3, 16, (4, 2, 2), stride=(4, 2, 2), padding=(3, 0, 0), device="meta")
    for block in dit.blocks:
        block.register_forward_hook(lambda _block, _inputs, x: adapter.after_block(x, 0, ov.TokenGrid(9, 45, 80)))
    lq, prompt = torch.empty(1, 3, 33, 180, 320, device="meta"), torch.empty(1, 512, 8, device="meta")
    with torch.no_grad(), sdpa_kernel(SDPBackend.MATH), FlopCounterMode(display=False) as counter:
        z_l = adapter.after_projector(projector(lq), lq)
        z_h = z_l - dit(z_l, torch.empty(1, device="meta"), prompt).sample
        assert vae.decode(adapter.after_step(z_h, z_l)).sample.shape == (1, 3, 33, 720, 1280)

    parts = projector, dit, adapter, vae.post_quant_conv, vae.decoder
    assert cost["parameters"] == sum(parameter.numel() for part in parts for parameter in part.parameters())
    # With a constant timestep and a prompt of zeros, inference precomputes the results of these modules.
    by_module = counter.get_flop_counts().items()
    constant = sum(sum(flops.values()) for name, flops in by_module if name.endswith((".attn2", ".condition_embedder")))
    print(f"MACs: ours {cost['macs']}, torch's {counter.get_total_flops() // 2}, of which constant {constant // 2}")
    assert cost["macs"] == (counter.get_total_flops() - constant) / 2


def test_the_examples_of_the_manual() -> None:
    found = run_examples(with_diffusers=True)
    assert_close(found["frames"], ov.load("oasis-tiny")(found["clip"]), rtol=0, atol=1e-4)
