"""What a pip build advises for an old torch, an old driver and missing libraries."""

import json
import os
import runpy
import subprocess
import sys
from pathlib import Path

import pytest
import torch

from support import ROOT, write_program


def describe_torch(monkeypatch: pytest.MonkeyPatch, version: str, driver: str) -> None:
    write_program(Path("bin/nvidia-smi"), f'case "$1" in *driver*) echo {driver} ;; *cap) echo 8.0 ;; esac')
    write_program(Path("bin/python3"), "exit 1")  # hides this machine's own driver library
    monkeypatch.setenv("PATH", f"{Path('bin').absolute()}:{os.environ['PATH']}")
    for name in ("OASIS_WITH_CUDA", "OASIS_CUDA_ARCHITECTURES"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr(torch, "__version__", version)
    monkeypatch.setattr(torch.version, "cuda", "13.2")
    monkeypatch.setattr(torch.cuda, "is_available", lambda: False)
    monkeypatch.setattr(sys, "argv", ["", "c++"])
    runpy.run_path(str(ROOT / "python/describe_torch.py"), run_name="__main__")


@pytest.mark.parametrize(
    ("driver", "advice"), [("570.86", "Keep this torch.*570.86 is too old"), ("580.65", "new virtual environment")]
)
def test_an_old_torch_is_not_upgraded_in_place(monkeypatch: pytest.MonkeyPatch, driver: str, advice: str) -> None:
    with pytest.raises(SystemExit, match=advice) as error:
        describe_torch(monkeypatch, "2.8.0", driver)
    assert "scripts/setup builds" in str(error.value)


def test_an_old_driver_gets_a_warning(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    describe_torch(monkeypatch, "2.16.0", "570.86")
    settings = json.loads(capsys.readouterr().out)
    assert settings["wants_cuda"]
    assert "570.86 is too old" in settings["obstacle"]


def test_the_apt_command_needs_no_package_lists_and_no_answer() -> None:
    install_command = runpy.run_path(str(ROOT / "python/describe_toolchain.py"))["install_command"]
    install_command.__globals__.update(conda_prefix=lambda: None, apt_has_libraries=lambda: True)
    write_program(Path("bin/apt-get"), "echo $1 $2")
    write_program(Path("bin/sudo"), '"$@"')
    assert subprocess.check_output(install_command(), shell=True, env={"PATH": "bin"}) == b"update\ninstall -y\n"
