"""The cost that results store for a Python adapter. with_diffusers.py compares a whole model's with torch's count."""

import json
import os
import random
import signal
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest
import torch
from torch import Tensor, nn

import oasis_vsr as ov
from small_run import train, weights, write_test_set
from support import shell

pytestmark = pytest.mark.usefixtures("training_inputs")
SELECT = "adapter.name=counted"
FRAMES, TOKENS_PER_FRAME = 9, 45 * 80  # the token grid of 33 frames of 1280x720


class FrameAttention(ov.Adapter):
    """Has one head that attends within each frame. It draws random numbers, and caches a tensor of its first call."""

    def __init__(self, _: Mapping[str, Any], dit: ov.DitSizes) -> None:
        super().__init__()
        self.down = nn.Parameter(torch.randn(dit.dim, 8) / 100)
        self.scale: Tensor | None = None

    def after_block(self, tokens: Tensor, block: int, grid: ov.TokenGrid) -> Tensor:
        if self.scale is None:
            self.scale = tokens.new_ones(())
        noise = random.random() + torch.rand(()).item()
        x = (tokens @ self.down)[:, :, None]
        mixed = ov.attention(x, x, x, grid=grid, patterns="intra").mean(-1)
        return tokens + self.scale * mixed * (noise if self.training else 1)


def stored_cost(run: str = "run") -> Any:
    return json.loads(Path(run, "evaluation/set.json").read_text())["cost"]


def test_a_run_stores_the_cost_of_its_adapter_and_trains_as_without_counting() -> None:
    sizes: list[ov.DitSizes] = []

    def make(settings: Mapping[str, Any], dit: ov.DitSizes) -> ov.Adapter:
        sizes.append(dit)
        return FrameAttention(settings, dit)

    ov.register_adapter("counted", make)
    scored = write_test_set(), "train.validate_every=1"
    train(*scored, "output=plain")
    train(*scored, SELECT)
    train(SELECT, "output=unscored")
    assert weights() == weights("unscored")

    plain, dim = stored_cost("plain"), sizes[0].dim
    added = FRAMES * TOKENS_PER_FRAME * (dim * 8 + 2 * TOKENS_PER_FRAME * 8)
    assert stored_cost() == {"parameters": plain["parameters"] + dim * 8, "macs": plain["macs"] + added, "problem": ""}
    shell("oasis-eval --compare plain run --cost --json both.json")
    assert all(method["seconds_per_frame"] > 0 for method in json.loads(Path("both.json").read_text())["costs"])


def test_the_instance_in_use_is_always_the_one_that_was_built_last(monkeypatch: pytest.MonkeyPatch) -> None:
    built: list[ov.Adapter] = []
    is_last: list[bool] = []

    class Global(FrameAttention):
        def __init__(self, settings: Mapping[str, Any], dit: ov.DitSizes) -> None:
            super().__init__(settings, dit)
            built.append(self)

        def after_projector(self, z_l: Tensor, lq: Tensor) -> Tensor:
            if self.training or torch.is_inference_mode_enabled():
                is_last.append(self is built[-1])
            return z_l

    ov.register_adapter("counted", Global)
    scored = write_test_set(), "train.validate_every=1"
    train(*scored, SELECT)
    train(*scored, "start=run/model", "output=second")
    line = "script eval --model run --dataset set --metrics psnr --output x/evaluation"
    monkeypatch.setattr("sys.argv", line.split())
    with pytest.raises(SystemExit):
        ov.main()
    assert set(is_last) == {True}
    assert stored_cost("x") == stored_cost("second") == stored_cost()


def test_the_macs_are_unknown_if_a_hook_fails_on_meta_tensors() -> None:
    class ReadsValues(FrameAttention):
        def after_step(self, z_h: Tensor, z_l: Tensor) -> Tensor:
            return z_h / max(1, z_l.max().item())

    ov.register_adapter("counted", ReadsValues)
    train(SELECT, write_test_set(), "train.steps=1")
    assert stored_cost()["macs"] is None
    assert stored_cost()["parameters"] > 0
    assert "the adapter 'counted' fails on meta tensors" in shell("oasis-eval --compare run --cost")


def test_counting_changes_nothing_that_the_trained_instance_shares() -> None:
    shared, unregistered = (nn.Conv3d(3, 3, 1).requires_grad_(False) for _ in range(2))
    compiled_calls: list[None] = []

    def backend(graph: Callable[..., Any], _: object) -> Callable[..., Any]:
        def run(*inputs: Tensor) -> Any:
            compiled_calls.append(None)
            return graph(*inputs)

        return run

    @torch.compile(backend=backend)
    def compiled(x: Tensor) -> Tensor:
        return x.sin()

    class Sharing(FrameAttention):
        def __init__(self, settings: Mapping[str, Any], dit: ov.DitSizes) -> None:
            super().__init__(settings, dit)
            self.backbone = shared

        def after_projector(self, z_l: Tensor, lq: Tensor) -> Tensor:
            with torch.autocast(lq.device.type, torch.bfloat16):
                features = unregistered.to(lq.device)(self.backbone(lq))
            return z_l + compiled(features.float()).mean()

    ov.register_adapter("counted", Sharing)
    train(SELECT, write_test_set(), "train.steps=1")
    assert stored_cost()["problem"] == ""
    assert compiled_calls
    assert not unregistered.weight.is_meta
    assert not shared.weight.is_meta


class Backbone(nn.Module):
    """Has 3 + 9 parameters, since its two layers are tied, and needs 18 MACs for each pixel."""

    def __init__(self) -> None:
        super().__init__()
        self.offset = nn.Parameter(torch.zeros(3, 1, 1, 1))
        self.first, self.second = (nn.Conv3d(3, 3, 1, bias=False) for _ in range(2))
        self.second.weight = self.first.weight

    def forward_features(self, x: Tensor) -> Any:
        return self.second(self.first(x + self.offset))

    def forward(self, x: Tensor) -> Any:
        return self.forward_features(x)


@pytest.mark.parametrize(
    ("call", "macs_per_pixel"),
    [
        (lambda net, x: net(net(x)), 36),
        (lambda net, x: net.to(x.device)(net.to(x.device)(x)), 36),
        (lambda net, x: net(x=x), 18),
        (lambda net, x: net.forward_features(x), 18),
        (lambda net, x: net(x) / max(1, x.max().item()), None),
    ],
    ids=["twice", "moved", "keyword", "method", "fails"],
)
def test_a_global_network_counts_once_like_one_of_the_adapter(
    call: Callable[[Backbone, Tensor], Tensor], macs_per_pixel: int | None
) -> None:
    backbone = Backbone().requires_grad_(False)

    class Calling(FrameAttention):
        def __init__(self, settings: Mapping[str, Any], dit: ov.DitSizes) -> None:
            super().__init__(settings, dit)
            self.aliases = [self.down]  # not to be counted again

        def after_projector(self, z_l: Tensor, lq: Tensor) -> Tensor:
            return z_l + call(backbone, lq).mean() * self.aliases[0].mean()

    ov.register_adapter("counted", FrameAttention)
    ov.register_adapter("calling", Calling)
    settings = write_test_set(), "train.steps=1"
    train(*settings, SELECT, "output=plain")
    train(*settings, "adapter.name=calling")
    plain = stored_cost("plain")
    assert stored_cost()["parameters"] == plain["parameters"] + 3 + 9
    assert stored_cost()["macs"] == (macs_per_pixel and plain["macs"] + 33 * 180 * 320 * macs_per_pixel)


def test_a_run_survives_a_kernel_that_crashes_on_meta_tensors() -> None:
    class OwnKernel(FrameAttention):
        def after_step(self, z_h: Tensor, z_l: Tensor) -> Tensor:
            if z_h.data_ptr() == 0:
                os.kill(os.getpid(), signal.SIGKILL)
            return z_h

    ov.register_adapter("counted", OwnKernel)
    train(SELECT, write_test_set(), "train.steps=1")
    assert stored_cost()["macs"] is None
    assert "crashed" in stored_cost()["problem"]
