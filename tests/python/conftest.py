"""Isolates the tests from each other and from the user's installed models."""

import gc
from pathlib import Path

import pytest
import torch

# Otherwise the collector scans torch's modules again and again while dynamo, diffusers and pyiqa are imported.
gc.freeze()
gc.set_threshold(100_000)


@pytest.fixture(autouse=True)
def _isolated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("XDG_CACHE_HOME", "XDG_CONFIG_HOME", "OASIS_MODELS_DIR", "TORCHINDUCTOR_CACHE_DIR"):
        monkeypatch.setenv(name, str(tmp_path / name.lower()))
    monkeypatch.chdir(tmp_path)
    torch.manual_seed(0)
