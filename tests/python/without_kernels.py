"""The package without its CUDA kernels, on a GPU. CTest runs this file with on_cuda.py, under the mock."""

import subprocess
import sys
from pathlib import Path

import pytest

import oasis_vsr as ov

PROGRAM = """
import sys, torch, oasis_vsr as ov
for device in ("cpu", "cuda", "cuda"):
    print("next call", file=sys.stderr, flush=True)
    torch.set_grad_enabled(False)
    q = torch.zeros(1, 4, 1, 8).half().to(device)
    ov.attention(q, q, q, grid=(1, 2, 2), patterns="global")
"""


def test_the_first_use_of_a_gpu_is_warned_of(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("MOCK_CUDA_GPU", "t4")  # FlashAttention fails there, so the package must recognise it
    folder = Path(ov.__file__).parents[1]
    log = subprocess.run([sys.executable, "-c", PROGRAM], cwd=folder, capture_output=True, text=True, check=True).stderr
    assert [part.count("built without its CUDA kernels") for part in log.split("next call")] == [0, 0, 1, 0]
