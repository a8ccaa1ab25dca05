"""The exit code of a script whose Python code runs out of VRAM."""

import signal

import pytest
import torch

from oasis_vsr._program import exit_with

NO_ENGINE = RuntimeError("GET was unable to find an engine to execute this computation")


@pytest.mark.parametrize(
    ("error", "failed_allocations", "lacks_vram"),
    [(torch.OutOfMemoryError(), 1, True), (NO_ENGINE, 1, True), (NO_ENGINE, 0, False), (RuntimeError(), 1, False)],
)
def test_only_a_lack_of_vram_exits_with_4(
    monkeypatch: pytest.MonkeyPatch, error: RuntimeError, failed_allocations: int, lacks_vram: bool
) -> None:
    def program(_: list[bytes]) -> int:
        raise error

    monkeypatch.setattr(signal, "signal", lambda *_: None)
    monkeypatch.setenv("OASIS_LAUNCHER_PYTHON", "")  # `exit_with` sets it, and this undoes that.
    monkeypatch.setattr(torch.cuda, "device_count", lambda: 1)
    monkeypatch.setattr(torch.cuda, "memory_stats", lambda _: {"num_ooms": failed_allocations})
    with pytest.raises((SystemExit, RuntimeError)) as raised:
        exit_with(program)
    assert repr(raised.value) == repr(SystemExit(4) if lacks_vram else error)
