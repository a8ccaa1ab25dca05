"""ov.upscale against oasis-infer."""

from pathlib import Path
from typing import Any

import pytest
import torch

import oasis_vsr as ov
from support import make_clip, read_clip, run, write_clip

# The clip has an odd size and a scene cut.
LQ = torch.cat([make_clip(7, 36, 44), 255 - make_clip(4, 36, 44).flip(2) // 4])[:, :, :21, :43]


@pytest.mark.parametrize(
    ("model", "keywords", "options"),
    [
        ("oasis-tiny", {}, []),
        ("oasis-tiny", {"chunk": 5, "tile": (96, 128)}, ["--chunk", "5", "--tile", "128x96"]),
        ("oasis-student", {}, []),
        ("bicubic", {}, []),
    ],
)
def test_frames_are_those_of_the_program(
    tmp_path: Path, model: str, keywords: dict[str, Any], options: list[str]
) -> None:
    source = write_clip(tmp_path / "lq.mkv", LQ)
    run("oasis-infer", source, "sr/", "--model", model, "--precision", "fp32", "--threads", 1, "--offline", *options)
    expected = read_clip("-pattern_type", "glob", "-i", "sr/*.png", height=84, width=172)
    # The program's conversions between bytes and floats differ in the last bit, which decides a few roundings.
    sr = ov.upscale(LQ, model, dtype=torch.float32, **keywords)
    torch.testing.assert_close(sr, expected, rtol=0, atol=1)
    assert (sr != expected).float().mean() < 1e-4


def test_the_default_model_is_that_of_the_program() -> None:
    assert torch.equal(ov.upscale(LQ[:1]), ov.upscale(LQ[:1], "oasis-small-v3"))
    run("oasis-models", "default", "oasis-student")
    assert torch.equal(ov.upscale(LQ[:1]), ov.upscale(LQ[:1], "oasis-student"))


def test_an_upscaler_serves_many_clips_in_any_mode() -> None:
    upscaler = ov.Upscaler("oasis-tiny", dtype=torch.float32)
    with torch.inference_mode(), torch.autocast("cpu", torch.bfloat16):
        first = upscaler(LQ[:2] / 255)
    assert upscaler(LQ[-1:, :, :1, :1]).shape == (1, 3, 4, 4)
    again = upscaler((LQ[:2] / 255).requires_grad_())
    assert torch.equal(first, again)
    assert not again.requires_grad
    assert torch.equal((255 * again).round().byte(), upscaler(LQ[:2]))


@pytest.mark.parametrize(
    ("name", "value", "error"),
    [
        ("lq", LQ[0], ValueError),
        ("lq", LQ.int(), TypeError),
        ("lq", LQ.to("meta"), ValueError),
        ("lq", LQ / 127.5 - 1, ValueError),
        ("lq", LQ * torch.nan, ValueError),
        ("model", "nothing", ValueError),
        ("dtype", torch.int8, TypeError),
        ("chunk", 8, ValueError),
        ("tile", (64, -64), ValueError),
    ],
)
def test_a_wrong_argument_is_named(name: str, value: object, error: type[Exception]) -> None:
    arguments: dict[str, Any] = {"lq": LQ, "model": "bicubic", name: value}
    with pytest.raises(error, match=rf"^{name}\b"):
        ov.upscale(**arguments)
