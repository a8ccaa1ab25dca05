"""Tests how the package behaves in Python's process: signals, threads, and the installed torch."""

import gc
import os
import runpy
import signal
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import torch

import oasis_vsr as ov
from oasis_vsr import _library
from support import ROOT, run_examples


class Interrupter:
    """Stands in for `call`, and has another thread send SIGINT to the first operator that gets a tensor.

    That thread can only run if the operator has released the GIL.
    """

    def __init__(self) -> None:
        self.errors: list[RuntimeError] = []
        self.over = threading.Event()
        self.sender: threading.Thread | None = None

    def __call__(self, operator: Callable[..., object], *arguments: object) -> object:
        def watched(*arguments: object) -> object:
            if self.sender:
                return "started again"
            clock = time.pthread_getcpuclockid(threading.get_ident())
            self.sender = threading.Thread(target=self.send, args=(clock, time.clock_gettime(clock)))
            self.sender.start()
            try:
                return operator(*arguments)
            except RuntimeError as error:
                self.errors += [error]
                raise

        return _library.call(watched if isinstance(arguments[0], torch.Tensor) else operator, *arguments)

    def send(self, clock: int, start: float) -> None:
        while not self.over.wait(0.005):
            # The clock counts the calling thread's CPU time, so after 0.1 s that thread must be inside the operator.
            if time.clock_gettime(clock) > start + 0.1:
                return os.kill(os.getpid(), signal.SIGINT)


@pytest.fixture
def interrupter(monkeypatch: pytest.MonkeyPatch) -> Iterator[Interrupter]:
    stand_in = Interrupter()
    for module in ("_attention", "_degrade", "_network", "_upscale", "metrics"):
        monkeypatch.setattr(f"oasis_vsr.{module}.call", stand_in)
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)  # background jobs ignore SIGINT
    gc.disable()  # a collection would count as the operator's time
    threads = torch.get_num_threads()
    # With many threads, the calling thread could finish its part of the work before the signal.
    torch.set_num_threads(2)
    yield stand_in
    torch.set_num_threads(threads)
    gc.enable()
    stand_in.over.set()
    signal.signal(signal.SIGINT, previous)


def noise(*shape: int) -> torch.Tensor:
    return torch.randint(256, shape, dtype=torch.uint8)


def long_attention() -> object:
    q = torch.ones(1, 32**3, 1, 64)
    return ov.attention(q, q, q, grid=(32, 32, 32), patterns="(dt + dy + dx) % 2 == 0")


# Each of these calls would take several seconds if it were not interrupted.
LONG_CALLS: dict[str, Callable[[], object]] = {
    "attention": long_attention,
    "degrade": lambda: ov.degrade(noise(100, 3, 256, 256), "stage2", seed=0),
    "metric": lambda: ov.metrics.ssim_rgb(*[noise(1, 3, 256, 256).expand(2000, -1, -1, -1)] * 2),
    "network": lambda: ov.load("oasis-tiny").restore(torch.rand(1, 16, 16, 64, 64)),
    "upscale": lambda: ov.upscale(noise(200, 3, 64, 64), "oasis-tiny"),
}


@pytest.mark.parametrize("name", LONG_CALLS)
def test_ctrl_c_stops_a_long_call_and_later_calls_work(name: str, interrupter: Interrupter) -> None:
    with pytest.raises(KeyboardInterrupt):
        LONG_CALLS[name]()
    assert [str(error) for error in interrupter.errors] == ["interrupted"], "the operator ran to its end"
    assert torch.ops.oasis.degrade(noise(1, 3, 32, 32), "light", 0).shape == (1, 3, 8, 8)


@pytest.mark.usefixtures("interrupter")
def test_after_a_handler_that_returns_the_call_starts_again() -> None:
    signals = []
    signal.signal(signal.SIGINT, lambda number, _: signals.append(number))
    assert long_attention() == "started again"
    assert signals == [signal.SIGINT]


def test_another_torch_is_refused_at_import_and_an_old_one_before_compiling(monkeypatch: pytest.MonkeyPatch) -> None:
    built_for = torch.__version__.partition("+")[0]
    monkeypatch.setattr(torch, "__version__", "2.9.1+cu130")
    with pytest.raises(ImportError, match=rf"built for torch {built_for}.*found 2\.9\.1"):
        runpy.run_path(str(Path(ov.__file__).with_name("_library.py")))
    with pytest.raises(SystemExit, match=r"needs torch 2\.11 or newer, but found 2\.9\.1"):
        runpy.run_path(str(ROOT / "python/describe_torch.py"), run_name="__main__")


def test_the_examples_of_the_manual_print_what_it_shows(capsys: pytest.CaptureFixture[str]) -> None:
    assert {"out", "sr", "network"} <= set(run_examples(with_diffusers=False))
    assert f"```text\n{capsys.readouterr().out}```" in (ROOT / "docs/python.md").read_text()
