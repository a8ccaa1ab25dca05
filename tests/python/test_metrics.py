"""ov.metrics against oasis-eval."""

import json
import math
import re
from pathlib import Path
from typing import Any

import pytest
import torch

import oasis_vsr as ov
from support import ROOT, make_clip, run, write_clip

HQ = make_clip(5, 64, 64)
SR = (HQ + 6 * torch.randn(HQ.shape, generator=torch.Generator().manual_seed(0))).clamp(0, 255).byte()
SETTINGS = ["ewarp.flow=dis", "frames.border=2"]
WITHOUT_NETWORKS = [
    name for name in torch.ops.oasis.metric_names() if not name.startswith(("lpips", "dists", "clipiqa", "dover"))
]


def scores_of_program(folder: Path, protocol: str, *options: object) -> Any:
    """Returns the unrounded scores of oasis-eval, with the protocol changed to match SETTINGS."""
    text = (ROOT / f"configs/protocols/{protocol}.yaml").read_text()
    for key, value in ("decimals", -1), ("flow", "dis"), ("border", 2):
        text = re.sub(rf"(?m)^  {key}: \S+", f"  {key}: {value}", text)
    (folder / "protocol.yaml").write_text(text)
    clips = write_clip(folder / "sr.mkv", SR), write_clip(folder / "hq.mkv", HQ)
    run("oasis-eval", *clips, "--offline", "--threads", 1, "--protocol", "protocol.yaml", *options, "--json", "s.json")
    return json.loads(Path("s.json").read_text())["clips"][0]["scores"]


def test_every_metric_of_the_program_is_there() -> None:
    for name in torch.ops.oasis.metric_names():
        assert getattr(ov.metrics, name).name == name


@pytest.mark.parametrize("protocol", ["plain", "dove"])
def test_scores_are_those_of_the_program(tmp_path: Path, protocol: str) -> None:
    expected = scores_of_program(tmp_path, protocol, "--metrics", ",".join(WITHOUT_NETWORKS))
    found: dict[str, float] = {}
    for name in WITHOUT_NETWORKS:
        found |= getattr(ov.metrics, name).scores(SR, HQ, protocol=protocol, settings=SETTINGS)
    assert found == pytest.approx(expected, rel=1e-9)
    assert ov.metrics.psnr(SR / 255, HQ / 255, protocol=protocol, settings=SETTINGS) == pytest.approx(
        expected["psnr_rgb"], rel=1e-6
    )


def test_a_network_gives_the_score_of_the_program_also_under_autocast(tmp_path: Path) -> None:
    weights = tmp_path / "weights"
    run(ROOT / "tests/mock_cuda/zero_weights", weights)
    for name in ("alexnet-owt-7be5be79", "LPIPS_v0.1_alex-df73285e"):
        with (weights / f"{name}.safetensors").open("r+b") as file:
            start = 8 + int.from_bytes(file.read(8), "little")
            values = 0.05 * torch.randn((file.seek(0, 2) - start) // 4)
            file.seek(start)
            file.write((values.abs() if name.startswith("LPIPS") else values).numpy().tobytes())
    expected = scores_of_program(tmp_path, "plain", "--metrics", "lpips", "--weights", weights)["lpips"]
    assert expected > 0
    with torch.autocast("cpu", torch.bfloat16):
        assert ov.metrics.lpips(SR, HQ, settings=SETTINGS, weights=weights) == pytest.approx(expected, rel=1e-6)


@pytest.mark.parametrize(
    ("name", "value", "error"),
    [
        ("output", SR[0], ValueError),
        ("output", SR.short(), TypeError),
        ("output", SR.to("meta"), ValueError),
        ("reference", None, ValueError),
        ("reference", HQ[1:], ValueError),
        ("protocol", "mine", ValueError),
    ],
)
def test_a_wrong_argument_is_named(name: str, value: object, error: type[Exception]) -> None:
    arguments: dict[str, Any] = {"output": SR, "reference": HQ, name: value}
    with pytest.raises(error, match=rf"^{name}\b"):
        ov.metrics.psnr(**arguments)


@pytest.mark.parametrize(("clip", "advice"), [(HQ / 127.5 - 1, "({} + 1) / 2"), (HQ.float(), "{} / 255")])
@pytest.mark.parametrize("name", ["output", "reference"])
def test_floats_of_another_range_are_refused_with_their_conversion(name: str, clip: torch.Tensor, advice: str) -> None:
    arguments: dict[str, Any] = {"output": SR, "reference": HQ, name: clip}
    with pytest.raises(ValueError, match=f"^{name} .* pass {re.escape(advice.format(name))}$"):
        ov.metrics.psnr(**arguments)


def test_an_overshoot_is_clamped_unless_a_tenth_is_far_outside() -> None:
    reference = torch.full((1, 3, 10, 10), 0.5)
    output = torch.full((300,), 1.25)
    output[:29], output[100:200] = 9, -0.25
    assert ov.metrics.psnr(output.view_as(reference), reference) == pytest.approx(-10 * math.log10(0.25))
    output[29] = -0.26
    with pytest.raises(ValueError, match="10% of its values"):
        ov.metrics.psnr(output.view_as(reference), reference)


@pytest.mark.parametrize("protocol", ["plain", "dove"])
def test_nan_scores_nan(protocol: str) -> None:
    output = SR / 255
    output[2, 1, 30, 30] = math.nan
    for name in WITHOUT_NETWORKS:
        scores = getattr(ov.metrics, name).scores(output, HQ, protocol=protocol, settings=SETTINGS)
        assert all(map(math.isnan, scores.values())), name
    assert math.isnan(ov.metrics.psnr(HQ, output, protocol=protocol))


def test_what_cannot_be_scored_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(ValueError, match=r"^output.*two frames"):
        ov.metrics.ewarp_clean(SR[:1], settings=["ewarp.flow=dis"])
    with pytest.raises(ValueError, match=r"^weights.*DOVER\.pth"):
        ov.metrics.dover(SR, weights=tmp_path)
