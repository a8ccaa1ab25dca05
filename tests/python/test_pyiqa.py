"""oasis-eval with the real IQA-PyTorch. tests/eval/iqa_helper_test.cpp covers the helper process itself."""

import importlib
import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import torch

PACKAGES = os.environ.get("OASIS_TEST_PYIQA", "")
VIDEO = Path(__file__).parents[2] / "samples/test/hq/dogs.mp4"
pytestmark = pytest.mark.skipif(not PACKAGES, reason="OASIS_TEST_PYIQA is not set: only .ci/run installs pyiqa")


@pytest.fixture
def pyiqa(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    """The package, with an empty cache, in a folder that has the clips gt and out."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", [*sys.path, PACKAGES])
    monkeypatch.setenv("PYTHONPATH", PACKAGES, prepend=os.pathsep)
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    monkeypatch.setenv("TORCH_HOME", str(tmp_path / "torch"))
    for name, filters in {"gt": "crop=128:96", "out": "crop=128:96,noise=alls=20"}.items():
        Path(name).mkdir()
        ffmpeg = ["ffmpeg", "-v", "error", "-i", str(VIDEO), "-vf", filters, "-frames:v", "2", f"{name}/%d.png"]
        subprocess.run(ffmpeg, check=True)
    return importlib.import_module("pyiqa")


def evaluate(metrics: str) -> subprocess.CompletedProcess[str]:
    command = ["oasis-eval", "out", "gt", "--device", "cpu", "--metrics", metrics, "--json"]
    return subprocess.run(command, capture_output=True, text=True)


def test_scores_equal_direct_calls(pyiqa: Any) -> None:
    metrics = {name: pyiqa.create_metric(name, device="cpu") for name in ("gmsd", "piqe")}
    metrics["musiq"] = pyiqa.create_metric("musiq", device="cpu", pretrained=False)
    weights = Path("torch/hub/pyiqa/musiq_koniq_ckpt-e95806b9.pth")
    weights.parent.mkdir(parents=True)
    torch.save(metrics["musiq"].net.state_dict(), weights)

    done = evaluate("psnr,iqa:gmsd,iqa:piqe,iqa:musiq")
    assert done.returncode == 0, done.stderr
    result = json.loads(done.stdout)
    assert result["versions"]["pyiqa"] == pyiqa.__version__
    directions = {column["key"]: column["higher_is_better"] for column in result["metrics"]}
    assert directions == {"psnr_rgb": True, "iqa:gmsd": False, "iqa:musiq": True, "iqa:piqe": False}
    for name, metric in metrics.items():
        expected = [metric(f"out/{frame}.png", f"gt/{frame}.png").item() for frame in (1, 2)]
        assert result["clips"][0]["per_frame"][f"iqa:{name}"] == pytest.approx(expected, rel=1e-6, abs=1e-6)


def test_a_black_frame_is_left_out(pyiqa: Any) -> None:
    subprocess.run(["ffmpeg", "-v", "error", "-y", "-i", "gt/1.png", "-vf", "lutrgb=0:0:0", "out/1.png"], check=True)
    done = evaluate("iqa:piqe")
    assert done.returncode == 0, done.stderr
    clip = json.loads(done.stdout)["clips"][0]
    expected = pytest.approx(pyiqa.create_metric("piqe", device="cpu")("out/2.png").item())
    assert (clip["per_frame"]["iqa:piqe"], clip["scores"]["iqa:piqe"]) == (["nan", expected], expected)


@pytest.mark.usefixtures("pyiqa")
@pytest.mark.parametrize(("name", "reason"), [("musiq", "pass --download-weights"), ("sfid", "whole sets")])
def test_refusals_come_before_scoring(name: str, reason: str) -> None:
    done = evaluate(f"psnr,iqa:{name}")
    assert (done.returncode, done.stdout) == (2, ""), done.stderr
    assert reason in done.stderr
