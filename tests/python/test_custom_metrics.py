"""Metrics that are written in Python, in a run's evaluation and in the table."""

import json
import math
import random
import shutil
import sys
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest
import torch
from torch import Tensor, nn

import oasis_vsr as ov
from small_run import logged, run_script, train, weights, write_test_set
from support import read_clip, run, write_clip

pytestmark = pytest.mark.usefixtures("training_inputs")


def draw(*_: Tensor) -> float:
    return torch.rand(()).item() + random.random() + np.random.rand()


def best_score() -> Any:
    return json.loads(Path("run/best/validation_score.json").read_text())


def test_a_class_is_built_once_and_its_scores_reach_the_log_the_best_model_and_the_table() -> None:
    built = []

    class Distance(nn.Module):
        def __init__(self) -> None:
            super().__init__()
            self.dropout = nn.Dropout(0.9)
            built.append(self)

        def forward(self, output: Tensor, reference: Tensor) -> Any:
            assert not torch.is_grad_enabled()
            assert not output.is_inference()  # or a loss could not share the metric's caches
            return self.dropout(output - reference).square().mean((1, 2, 3)) * 100

    ov.register_metric("MSE", Distance, higher_is_better=False)
    seen: dict[int, float] = {}
    settings = write_test_set(), "evaluation.metrics=[mse]", "train.best_metric=set/mse", "train.validate_every=1"
    reference = read_clip("-i", "set/GT/a.mkv", height=64, width=64)
    Path("set/GT/a.mkv").unlink()
    write_clip(Path("set/GT/a.mkv"), reference)  # as RGB, which every decoder reads alike
    train(*settings, on_step=lambda info: seen.update({info.step: info.values["evaluation/set/mse"]}))

    output = read_clip("-i", "run/evaluation/set/a.mkv", height=64, width=64)
    assert seen[2] == pytest.approx(100 * (output / 255 - reference / 255).square().mean().item(), abs=1e-4)
    assert len(built) == 1
    assert logged("evaluation/set/mse").keys() == {0, 1, 2}
    assert seen[1] != seen[2]
    assert seen[best_score()["step"]] == min(seen.values())
    run("oasis-eval", "--compare", "run", "--table", "table.md")
    assert "MSE ↓" in Path("table.md").read_text()
    assert f"{seen[2]:.4f}" in Path("table.md").read_text()


def test_what_a_metric_gets_and_may_return() -> None:
    clip = torch.tensor([0.0, 0.25, 1.0]).view(3, 1, 1, 1).expand(3, 3, 8, 8)
    metric = ov.metrics.Metric("mine")

    class Scaled:
        def __init__(self, factor: float) -> None:
            self.factor = factor

        def __call__(self, output: Tensor) -> Any:
            return self.factor * output.numpy().mean((1, 2, 3))

    ov.register_metric("mine", partial(Scaled, 12), higher_is_better=True, needs_reference=False)
    assert metric(clip) == pytest.approx(5)
    ov.register_metric("mine", lambda a, b: (a[1] - b[0]).mean().item(), higher_is_better=True, pairs=True)
    assert metric(clip, clip / 2) == pytest.approx((0.25 + 0.875) / 2)
    ov.register_metric("mine", lambda *_: None, higher_is_better=True)
    with pytest.raises(TypeError, match="metric 'mine' must return a tensor or a number, not NoneType"):
        metric(clip, clip)
    with pytest.raises(ValueError, match="a built-in metric uses this name"):
        ov.register_metric("lpips", draw, higher_is_better=False)


def test_random_numbers_of_a_metric_are_its_own() -> None:
    ov.register_metric("noise", draw, higher_is_better=True)
    clip = torch.zeros(2, 3, 8, 8)
    assert ov.metrics.Metric("noise")(clip, clip) == ov.metrics.Metric("noise")(clip, clip)
    test_set = write_test_set()

    def draws_of_run(metric: str) -> list[float]:
        torch.manual_seed(1)
        random.seed(1)
        np.random.seed(1)
        drawn: list[float] = []
        settings = f"output={metric}", test_set, f"evaluation.metrics=[{metric}]", "train.validate_every=1"
        train(*settings, on_step=lambda _: drawn.append(draw()))
        return drawn

    assert draws_of_run("noise") == draws_of_run("psnr")
    assert weights("noise") == weights("psnr")


@pytest.mark.parametrize("method", ["__init__", "__call__"])
def test_an_exception_ends_the_run_with_its_type_and_traceback(method: str) -> None:
    def fail(*_: object) -> None:
        raise ZeroDivisionError("in my metric")

    ov.register_metric("broken", type("Broken", (), {method: fail}), higher_is_better=True)
    with pytest.raises(ZeroDivisionError, match="in my metric") as raised:
        train(write_test_set(), "evaluation.metrics=[broken]")
    assert raised.traceback[-1].name == "fail"


FAILING_SCRIPT = """
import os, oasis_vsr as ov
steps = []
def level(output, reference):
    if steps and os.environ.get("RANK", "0") == os.environ["FAILING_RANK"]:
        raise ZeroDivisionError("in my metric")
    return 1
ov.register_metric("level", level, higher_is_better=True)
ov.train_main(on_step=lambda info: steps.append(info.step))
"""


@pytest.mark.parametrize("ranks", [1, 2])
def test_an_exception_saves_the_step_first(ranks: int, monkeypatch: pytest.MonkeyPatch) -> None:
    Path("train.py").write_text(FAILING_SCRIPT)
    settings = write_test_set(), "evaluation.metrics=[level]", "train.validate_every=2", "train.steps=3"
    options = "--resume", f"--processes={ranks}", *(f"--set={s}" for s in (*settings, "optimizer.ema=0.9"))
    for folder in ("set/GT", "set/LQ"):
        shutil.copy(f"{folder}/a.mkv", f"{folder}/b.mkv")  # for the second rank
    monkeypatch.setenv("FAILING_RANK", str(ranks - 1))
    failed = run_script("train.py", *options)
    assert failed.returncode == 1
    assert "in my metric" in failed.stderr
    assert "stopped at step 2 and saved it" in failed.stderr

    monkeypatch.setenv("FAILING_RANK", "none")
    for output in ("run", "straight"):
        assert run_script("train.py", *options, f"--out={output}").returncode == 0
    assert logged("evaluation/set/level").keys() == {0, 2, 3}
    assert weights("run") == weights("straight")


def train_with_level(steps: int, level: float, *more: str, fixed: float | None = None, up: bool = True) -> None:
    """Trains up to `steps` with a metric that gives the test set `level`, and the fixed pair `fixed` or the same."""
    ov.register_metric("level", lambda x, _: fixed if fixed and x.shape[3] == 256 else level, higher_is_better=up)
    settings = "evaluation={datasets: [set], metrics: [level]}", "train.best_metric=set/level", f"train.steps={steps}"
    train(*settings, *more, resume=True)


def stored_level(file: str) -> Any:
    return json.loads(Path("run/evaluation", file).read_text())["means"]["level"]


@pytest.mark.filterwarnings("ignore:nothing was trained")
def test_a_finished_run_keeps_the_scores_of_an_edited_metric(capfd: pytest.CaptureFixture[str]) -> None:
    write_test_set()
    train_with_level(1, 2)
    train_with_level(1, 3)
    assert logged("evaluation/set/level") == {0: 2, 1: 2}
    assert stored_level("set.json") == stored_level("bicubic/set.json") == 2
    train_with_level(1, 3, "evaluation.metrics=[psnr, level]")
    assert capfd.readouterr().err.count("level was edited after step 1 was scored") == 1
    assert logged("evaluation/set/psnr_rgb").keys() == {1}
    assert logged("evaluation/set/level")[1] == stored_level("set.json") == 2
    assert best_score()["values"]["set/level"] == 2


def test_the_best_model_stays_until_the_value_or_direction_of_its_metric_changes(
    capfd: pytest.CaptureFixture[str],
) -> None:
    write_test_set()
    train_with_level(1, 2)
    train_with_level(2, 1.9999)
    assert best_score()["step"] == 1
    assert "the metric of" not in capfd.readouterr().err
    train_with_level(3, 1)
    assert best_score()["step"] == 3
    assert stored_level("bicubic/set.json") == 1
    assert "the metric of set/level has changed" in capfd.readouterr().err
    train_with_level(4, 1, up=False)
    assert best_score()["step"] == 4
    train_with_level(5, 9, fixed=math.nan, up=False)
    assert best_score()["step"] == 4
    assert "it is unknown whether the metric of set/level has changed" in capfd.readouterr().err


def test_a_nan_at_the_last_step_is_no_edit_and_leaves_the_best_model_recommended(
    capfd: pytest.CaptureFixture[str],
) -> None:
    write_test_set()
    for steps, level in enumerate((1, 2, math.nan), 1):
        train_with_level(steps, level, "evaluation.metrics=[psnr, level]", fixed=1)
    assert json.loads(Path("run/run.json").read_text())["result"]["folder"] == "best"
    assert "has changed" not in capfd.readouterr().err


def test_a_metric_may_use_the_flags_of_cudnn_as_pyiqa_does() -> None:
    def metric(*_: Tensor) -> float:
        with torch.backends.cudnn.flags(enabled=True, allow_tf32=torch.backends.cudnn.allow_tf32):
            return float(torch.backends.cudnn.allow_tf32)

    ov.register_metric("flags", metric, higher_is_better=True)
    train(write_test_set(), "evaluation.metrics=[flags]", "train.steps=1", "precision=bf16")
    assert logged("evaluation/set/flags")[1] == 0
    assert torch.backends.cudnn.allow_tf32


def test_an_instance_is_put_in_evaluation_mode_and_one_of_torchmetrics_keeps_no_frames(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    class Metric(nn.Module):
        frames = 0

        def forward(self, output: Tensor) -> int:
            self.frames += 1
            return self.frames + 10 * self.training

        def reset(self) -> None:
            self.frames = 0

    monkeypatch.setitem(sys.modules, "torchmetrics", SimpleNamespace(Metric=Metric))
    ov.register_metric("kept", Metric(), higher_is_better=True, needs_reference=False)
    assert ov.metrics.Metric("kept")(torch.zeros(3, 3, 8, 8)) == 1
