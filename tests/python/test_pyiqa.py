"""oasis-eval with the real IQA-PyTorch. tests/eval/iqa_helper_test.cpp covers the helper process itself."""

import importlib
import json
import os
import runpy
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import torch

from support import ROOT, execute, ffmpeg

PACKAGES = os.environ.get("OASIS_TEST_PYIQA", "")
VIDEO = ROOT / "samples/test/hq/dogs.mp4"
pytestmark = pytest.mark.skipif(not PACKAGES, reason="OASIS_TEST_PYIQA is not set: only .ci/run installs pyiqa")


@pytest.fixture
def pyiqa(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    """The package, with an empty cache, in a folder that has the clips gt and out."""
    monkeypatch.setattr(sys, "path", [*sys.path, PACKAGES])
    monkeypatch.setenv("PYTHONPATH", PACKAGES, prepend=os.pathsep)
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    monkeypatch.setenv("TORCH_HOME", str(tmp_path / "torch"))
    for name, filters in {"gt": "crop=128:96", "out": "crop=128:96,noise=alls=20"}.items():
        Path(name).mkdir()
        ffmpeg("-i", VIDEO, "-vf", filters, "-frames:v", 3, f"{name}/%d.png")
    return importlib.import_module("pyiqa")


def evaluate(metrics: str) -> subprocess.CompletedProcess[str]:
    command = ["oasis-eval", "out", "gt", "--device", "cpu", "--metrics", metrics, "--json"]
    return execute(*command, capture_output=True, text=True)


def test_scores_equal_direct_calls_and_a_black_frame_is_left_out(pyiqa: Any) -> None:
    ffmpeg("-y", "-i", "gt/3.png", "-vf", "lutrgb=0:0:0", "out/3.png")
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
    (clip,) = result["clips"]
    for name, metric in metrics.items():
        expected = [metric(f"out/{frame}.png", f"gt/{frame}.png").item() for frame in (1, 2)]
        assert clip["per_frame"][f"iqa:{name}"][:2] == pytest.approx(expected, rel=1e-6, abs=1e-6)
    first, second, black = clip["per_frame"]["iqa:piqe"]
    assert (black, clip["scores"]["iqa:piqe"]) == ("nan", pytest.approx((first + second) / 2))


@pytest.mark.usefixtures("pyiqa")
def test_refusals_come_before_scoring() -> None:
    done = evaluate("psnr,iqa:musiq")
    assert (done.returncode, done.stdout) == (2, ""), done.stderr
    assert "pass --download-weights" in done.stderr
    helper = runpy.run_path(str(ROOT / "src/eval/iqa/helper.py"))  # in this process, which has imported pyiqa already
    with pytest.raises(helper["Refusal"], match="whole sets"):
        helper["load"]("sfid", "cpu", 1)
