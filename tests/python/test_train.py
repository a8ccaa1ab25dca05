"""Tests how `ov.train` behaves in the calling process."""

import json
import os
import signal
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NoReturn

import pytest
import torch
from torch import Tensor

import oasis_vsr as ov
from small_run import SHORT, logged, train, weights, write_pipeline
from support import ROOT, ffmpeg, run
from test_losses import Judge, l1

pytestmark = pytest.mark.usefixtures("training_inputs")


@pytest.fixture(autouse=True)
def _ctrl_c() -> Iterator[None]:
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)  # background jobs ignore SIGINT
    yield
    signal.signal(signal.SIGINT, previous)


def test_on_step_sees_the_log_and_can_stop_the_run_which_then_resumes() -> None:
    seen: list[tuple[int, int, float]] = []

    def on_step(info: ov.StepInfo) -> None:
        seen.append((info.step, info.rank, info.values["loss"]))
        info.stop = info.step == 2

    assert train("train.steps=3", on_step=on_step) == (2, seen[-1][2], Path("run/model"))
    assert train("train.steps=3", on_step=on_step).step == 3
    assert [(step, rank) for step, rank, _ in seen] == [(1, 0), (2, 0), (3, 0)]
    assert {step: loss for step, _, loss in seen} == pytest.approx(logged("loss"))
    finished = train("train.steps=3", on_step=on_step)
    assert (finished.step, finished.model) == (3, Path("run/model"))
    assert finished.loss == pytest.approx(seen[-1][2])


def test_ctrl_c_inside_a_loss_saves_the_step() -> None:
    def interrupted(inputs: ov.LossInputs) -> Tensor:
        if inputs.step == 1 and not Path("sent").exists():
            Path("sent").touch()
            os.kill(os.getpid(), signal.SIGINT)
            ov.metrics.psnr(*[ov.images(inputs.hq)] * 2)  # On its own, this call would stop on Ctrl-C.
        return l1(inputs)

    with pytest.raises(KeyboardInterrupt):
        train("train.steps=3", losses=lambda _: {"own": interrupted})
    assert [path.name for path in Path("run/checkpoints").iterdir()] == ["step-00000002"]
    for output in ("run", "whole"):
        train("train.steps=3", f"output={output}", losses=lambda _: {"own": interrupted})
    assert weights() == weights("whole")


def test_the_settings_of_the_process_neither_change_nor_affect_the_run() -> None:
    def settings() -> list[object]:
        caught = [line for line in Path("/proc/self/status").read_text().splitlines() if line.startswith("SigCgt")]
        handlers = [signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM, signal.SIGUSR1)]
        return [caught, handlers, torch.get_num_threads(), torch.is_grad_enabled(), torch.backends.cudnn.allow_tf32]

    train("output=plain", losses=lambda _: {"judge": Judge()})
    with torch.inference_mode(), torch.autocast("cpu"):
        before = settings()
        train(losses=lambda _: {"judge": Judge()})
        assert settings() == before
    assert torch.backends.cudnn.allow_tf32
    assert weights() == weights("plain")


class Mistake(Exception):
    pass


def fail(*_: object) -> NoReturn:
    raise Mistake


def fail_in_backward(inputs: ov.LossInputs) -> Tensor:
    loss = l1(inputs)
    loss.register_hook(fail)  # type: ignore[no-untyped-call]
    return loss


@pytest.mark.parametrize(
    "functions",
    [
        {"losses": fail},
        {"losses": lambda _: {"own": fail}},
        {"losses": lambda _: {"own": fail_in_backward}},
        {"on_step": fail},
        {},
    ],
    ids=["losses", "loss", "backward", "on_step", "loader"],
)
def test_an_exception_keeps_its_type_and_traceback(functions: dict[str, Any]) -> None:
    ov.register_operator("failing", fail)
    with pytest.raises(Mistake) as raised:
        train(*([] if functions else [write_pipeline("{op: failing}")]), **functions)
    assert raised.traceback[-1].name == "fail"
    assert train().step == 2


def test_the_cell_of_the_notebook_trains() -> None:
    cells = {cell["id"]: cell for cell in json.loads((ROOT / "examples/oasis.ipynb").read_text())["cells"]}
    code = "".join(cells["loss"]["source"]).replace("%pip", "assert False  #")
    exec(code.replace('"train.steps=20"', f"*{SHORT}"), {})
    assert logged("loss/spectrum", "runs/spectrum")[1] > 0


def test_a_second_run_at_the_same_time_is_refused() -> None:
    with pytest.raises(RuntimeError, match="already training"):
        train(on_step=lambda _: train("output=other"))


def test_a_run_scores_its_test_sets_and_the_stock_programs_use_its_result() -> None:
    for folder, size in (("set/GT", "64x64"), ("set/LQ", "16x16")):
        Path(folder).mkdir(parents=True)
        source = "-f", "lavfi", "-i", "mandelbrot=size=64x64"
        ffmpeg(*source, "-frames:v", 5, "-s", size, "-c:v", "ffv1", f"{folder}/a.mkv")
    train("evaluation={datasets: [set], metrics: [psnr]}", losses=lambda _: {"judge": Judge()})
    assert "evaluation/set/psnr" in Path("run/log.csv").read_text()
    run("oasis-infer", "set/LQ/a.mkv", "out.mkv", "--model", "run", "--device", "cpu")
    assert "PSNR" in run("oasis-eval", "out.mkv", "set/GT/a.mkv", "--metrics", "psnr", "--device", "cpu")
