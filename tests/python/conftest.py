"""Isolates the tests from each other and from the user's installed models."""

import gc
import shutil
from pathlib import Path

import pytest
import torch

from small_run import write_inputs

# Otherwise the collector scans torch's modules again and again while dynamo, diffusers and pyiqa are imported.
gc.freeze()
gc.set_threshold(100_000)


@pytest.fixture(autouse=True)
def _isolated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("XDG_CACHE_HOME", "XDG_CONFIG_HOME", "OASIS_MODELS_DIR", "TORCHINDUCTOR_CACHE_DIR"):
        monkeypatch.setenv(name, str(tmp_path / name.lower()))
    monkeypatch.chdir(tmp_path)
    torch.manual_seed(0)


@pytest.fixture(scope="session")
def training_folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("training")
    write_inputs(folder)
    return folder


@pytest.fixture
def training_inputs(training_folder: Path, tmp_path: Path) -> None:
    """Puts the inputs of small_run.py into the working directory."""
    shutil.copytree(training_folder, tmp_path, dirs_exist_ok=True)
