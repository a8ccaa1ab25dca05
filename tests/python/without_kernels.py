"""The package without its CUDA kernels, on a GPU. CTest runs this file with on_cuda.py, under the mock."""

import subprocess
import sys
from pathlib import Path

import pytest

import oasis_vsr as ov

PROGRAM = """
import torch, oasis_vsr as ov
for device in ("cpu", "cuda", "cuda"):
    print("next call", flush=True)
    q = torch.zeros(1, 4, 1, 8).to(device)
    ov.attention(q, q, q, grid=(1, 2, 2), patterns="global")
lq = torch.linspace(0, 1, 3 * 16 * 16).view(1, 3, 16, 16).cuda()
default, fp32 = (ov.upscale(lq, "oasis-tiny", dtype=dtype).cpu() for dtype in (None, torch.float32))
print("fp32 by default:", default.equal(fp32))
"""


@pytest.mark.parametrize(("architecture", "fp32"), [("75", True), ("86", False)])
def test_the_first_use_of_a_gpu_is_warned_of_and_a_lack_of_bf16_is_recognised(
    architecture: str, fp32: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("MOCK_CUDA_ARCH", architecture)
    command = [sys.executable, "-c", PROGRAM]
    output = subprocess.check_output(command, cwd=Path(ov.__file__).parents[1], stderr=subprocess.STDOUT, text=True)
    assert [part.count("built without its CUDA kernels") for part in output.split("next call")] == [0, 0, 1, 0]
    assert f"fp32 by default: {fp32}" in output
