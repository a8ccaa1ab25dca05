"""Tests how `ov.train` behaves in the calling process."""

import json
import math
import os
import re
import signal
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from types import ModuleType
from typing import Any, NoReturn

import pytest
import torch
from torch import Tensor

import oasis_vsr as ov
from habits import Gan, backbone
from small_run import SHORT, logged, run_script, train, weights, write_pipeline, write_test_set
from support import ROOT, run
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
    assert train("train.steps=3", on_step=on_step, resume=True).step == 3
    assert [(step, rank) for step, rank, _ in seen] == [(1, 0), (2, 0), (3, 0)]
    assert {step: loss for step, _, loss in seen} == pytest.approx(logged("loss"))
    with pytest.warns(UserWarning, match="nothing was trained: run/model is already at step 3"):
        finished = train("train.steps=3", on_step=on_step, resume=True)
    assert (finished.step, finished.model) == (3, Path("run/model"))
    assert finished.loss == pytest.approx(seen[-1][2])


def test_on_step_adds_values_to_the_log_once_even_if_a_resumed_run_repeats_it() -> None:
    steps: list[int] = []

    def on_step(info: ov.StepInfo) -> None:
        steps.append(info.step)
        info.log("my/half", torch.tensor([info.step / 2]))

    scoring = write_test_set()
    train(scoring, on_step=on_step)
    train(
        scoring,
        "evaluation.metrics=[psnr,ssim]",
        "train.validate_every=2",
        "train.steps=3",
        on_step=on_step,
        resume=True,
    )
    assert steps == [1, 2, 2, 3]
    lines = [line for line in Path("run/log.csv").read_text().splitlines() if "my/half" in line]
    assert lines == ["1,my/half,0.5", "2,my/half,1", "3,my/half,1.5"]
    assert sum(file.read_bytes().count(b"my/half") for file in Path("run/tensorboard").iterdir()) == 3


@pytest.mark.parametrize(
    ("name", "value", "error", "message"),
    [
        ("loss", 1, ValueError, "the trainer uses 'loss' for its own values: choose another name, such as 'my/loss'"),
        ("validation/psnr_y", 1, ValueError, "the trainer uses 'validation' for"),
        ("a,b", 1, ValueError, "cannot log 'a,b': give the value a name without commas"),
        ("pair", torch.ones(2), TypeError, r"info\.log\('pair'\) needs one number"),
        (1.0, "swapped", TypeError, "takes a name and then a value"),
    ],
)
def test_on_step_cannot_spoil_the_log(name: Any, value: Any, error: type[Exception], message: str) -> None:
    with pytest.raises(error, match=message):
        train(on_step=lambda info: info.log(name, value))


@pytest.mark.filterwarnings("error")
def test_a_folder_with_a_checkpoint_is_resumed_only_on_request() -> None:
    assert train(resume=True).step == 2
    before = weights()
    for steps in (2, 3):
        with pytest.raises(ValueError, match="run contains checkpoints of an earlier run: pass resume=True"):
            train(f"train.steps={steps}", losses=fail)
    assert weights() == before


def begin_script(monkeypatch: pytest.MonkeyPatch, text: str) -> None:
    """Makes paper.py with this text the running program, as IPython's `%run` does."""
    Path("paper.py").write_text(text)
    program = ModuleType("__main__")
    program.__file__ = "paper.py"
    monkeypatch.setitem(sys.modules, "__main__", program)


def test_a_run_keeps_the_text_that_its_process_began_with() -> None:
    script = """
import pathlib, oasis_vsr as ov
pathlib.Path(__file__).write_text("edited")
ov.train_main()
"""
    Path("paper.py").write_text(script)
    done = run_script("paper.py", "--set=train.steps=1")
    assert Path("run/script.py").read_text() == script, done.stderr


def test_a_run_keeps_the_script_of_each_step_outside_its_models(monkeypatch: pytest.MonkeyPatch) -> None:
    def go(text: str, steps: int, resume: bool = True) -> None:
        begin_script(monkeypatch, text)
        train(f"train.steps={steps}", resume=resume)

    Path("run").mkdir()
    Path("run/script.py").write_text("the user's")
    go("first", 1)
    go("first", 2)
    go("edited", 3)
    with pytest.warns(UserWarning, match="nothing was trained"):
        go("too late", 3)
    with pytest.raises(ValueError, match="contains checkpoints"):
        go("refused", 4, resume=False)
    run("oasis-convert", "export", "--to", "diffusers", "--model", "run/model", "--out", "exported")
    copies = {str(path): path.read_text() for path in Path().glob("*/**/*.py")}
    assert copies == {
        "run/script-before-0.py": "the user's",
        "run/script-before-2.py": "first",
        "run/script.py": "edited",
    }

    monkeypatch.delattr(sys.modules["__main__"], "__file__")  # as in a notebook
    train("output=notebook")
    assert not list(Path("notebook").glob("*.py"))


def test_a_table_marks_seeds_that_had_other_losses_or_another_script(monkeypatch: pytest.MonkeyPatch) -> None:
    test_set = write_test_set()
    for seed, (text, has_loss) in enumerate([("first", False), ("first", False), ("first", True), ("edited", False)]):
        begin_script(monkeypatch, text)
        losses = (lambda _: {"mean": lambda inputs: inputs.video.mean()}) if has_loss else None
        train(test_set, "train.steps=1", f"seed={seed}", f"output=run{seed}", losses=losses)
    for other, mark in (("run1", ""), ("run2", "custom losses"), ("run3", "script.py")):
        run("oasis-eval", "--compare", "ours=run0", f"ours={other}", "--table", "table.md")
        marks = re.findall(r"ours \(runs differ in (.*?)\)", Path("table.md").read_text(encoding="utf-8"))
        assert marks[:1] == ([mark] if mark else [])


def test_overrides_may_be_a_mapping() -> None:
    found: dict[str, Any] = {}

    def losses(settings: Mapping[str, Any]) -> dict[str, Any]:
        found.update(values=settings["values"], layers=dict(settings["layers"]))
        return {}

    values = [1, 1e-9, -math.inf, True, None, "7", "off", 'a: #"é\n', {"b": [2]}]
    custom = {"values": values, "layers": {2: 0.5, "3": 1, "blocks.4": 2}}
    # If "train" replaced its section, this would have other parts to train than the run below.
    overrides = {"output": Path("a #1"), "train": {"steps": 1}, "loss": {}, "optimizer.ema": False, "custom": custom}
    assert ov.train("config.yaml", overrides, "cpu", losses).model == Path("a #1/model")
    assert repr(found) == repr(custom)
    train("train.steps=1")
    assert weights("a #1") == weights()
    with pytest.raises(TypeError, match=r"^overrides: custom\.a must be .* not set"):
        ov.train("config.yaml", {"custom": {"a": [{1}]}})


def test_custom_settings_keep_their_integers() -> None:
    def losses(settings: Mapping[str, Any]) -> dict[str, Any]:
        assert (settings["layers"][2], settings["until"]) == (0.5, 50_000)
        return {}

    with pytest.raises(ValueError, match=r"unknown key 'custom\.layers\.3'"):
        train("custom={layers: {2: 0.5, 3: 1}, until: 50_000}", losses=losses)


def test_messages_name_no_option_of_a_program_without_the_program() -> None:
    with pytest.raises(ValueError, match=r"^the override train\.step=1: unknown key"):
        train("train.step=1")
    with pytest.raises(ValueError, match=r"pass the override data\.train=FOLDER") as missing:
        ov.train("stage2.yaml", device="cpu")
    assert "oasis-train --config stage1.yaml" in str(missing.value)


def test_ctrl_c_while_the_losses_are_created_ends_the_call_at_once() -> None:
    def losses(_: object) -> NoReturn:
        signal.raise_signal(signal.SIGINT)
        raise Mistake

    with pytest.raises(KeyboardInterrupt):
        train(losses=losses)


def test_ctrl_c_inside_a_loss_saves_the_step(capfd: pytest.CaptureFixture[str]) -> None:
    def interrupted(inputs: ov.LossInputs) -> Tensor:
        if inputs.step == 1 and not Path("sent").exists():
            Path("sent").touch()
            os.kill(os.getpid(), signal.SIGINT)
            ov.metrics.psnr(*[ov.images(inputs.hq)] * 2)  # On its own, this call would stop on Ctrl-C.
        return l1(inputs)

    with pytest.raises(KeyboardInterrupt):
        train("train.steps=3", losses=lambda _: {"own": interrupted})
    assert [path.name for path in Path("run/checkpoints").iterdir()] == ["step-00000002"]
    assert "repeat the call with resume=True" in capfd.readouterr().err
    for output in ("run", "whole"):
        train("train.steps=3", f"output={output}", losses=lambda _: {"own": interrupted}, resume=True)
    assert weights() == weights("whole")


class Interrupting(Gan):
    def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
        if not Path("interrupted").exists():
            Path("interrupted").touch()
            signal.raise_signal(signal.SIGINT)
        return super().critic_loss(inputs)


@pytest.mark.filterwarnings("ignore:nothing was trained")
@pytest.mark.parametrize("stop", [False, True])
def test_on_step_waits_for_the_scores_that_a_signal_has_interrupted(stop: bool) -> None:
    settings = write_test_set(), "train.validate_every=1"
    calls: dict[str, list[float]] = {"run": [], "whole": []}

    def go(output: str) -> None:
        torch.manual_seed(0)
        critic = Interrupting(backbone())

        def on_step(info: ov.StepInfo) -> None:
            calls[output] += [info.step, info.values["loss"], info.values["evaluation/set/psnr_rgb"]]
            critic.head.weight.mul_(0.5)
            info.stop = stop

        train(f"output={output}", *settings, losses=lambda _: {"gan": critic}, on_step=on_step, resume=True)

    with pytest.raises(KeyboardInterrupt):
        go("run")
    go("run")
    go("whole")
    assert calls["run"] == pytest.approx(calls["whole"], rel=1e-8)
    assert weights() == weights("whole")


def test_a_run_says_that_it_has_spoilt_its_start_model(capfd: pytest.CaptureFixture[str]) -> None:
    train(write_test_set(), "optimizer.lr=0.1", "optimizer.ema=off")
    assert json.loads(Path("run/run.json").read_text())["result"]["comparison"]["verdict"] == "not_better"
    assert "warning: the trained model does not beat its start model" in capfd.readouterr().err


def test_a_run_without_a_start_score_says_that_it_is_below_bicubic(capfd: pytest.CaptureFixture[str]) -> None:
    write_test_set()
    darkens: dict[str, Any] = {"losses": lambda _: {"dark": lambda x: 100 * x.video.mean()}}
    train(**darkens)
    train("data.validation=set/GT/a.mkv", "train.validation_frames=5", "train.steps=12", resume=True, **darkens)
    assert "run/model is over 2 dB below bicubic" in capfd.readouterr().err


def test_a_resumed_run_repeats_the_on_step_that_failed_after_its_step_was_saved() -> None:
    settings = write_test_set(), "train.validate_every=1", "train.save_every=1"
    steps: list[int] = []
    for _ in range(2):  # The second failure is in the repeated call.
        with pytest.raises(ZeroDivisionError):
            train(*settings, on_step=lambda _: 1 / 0, resume=True)
        assert [path.name for path in Path("run/checkpoints").iterdir()] == ["step-00000001"]
    train(*settings, on_step=lambda info: steps.append(info.step), resume=True)
    train(*settings, "train.steps=3", on_step=lambda info: steps.append(info.step), resume=True)
    assert steps == [1, 2, 3]
    assert len(logged("evaluation/set/psnr_rgb")) == len([0, *steps])


def test_an_interrupted_step_is_saved_even_if_on_step_fails() -> None:
    with pytest.raises(ZeroDivisionError):
        train(losses=lambda _: {"gan": Interrupting()}, on_step=lambda _: 1 / 0)
    assert Path("run/checkpoints/step-00000001").exists()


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


def test_a_run_in_fp32_overrides_the_general_tf32_setting_and_restores_it() -> None:
    backends: Any = torch.backends
    seen = set()

    def precisions() -> set[str]:
        return {backends.cudnn.conv.fp32_precision, backends.cuda.matmul.fp32_precision}

    def on_step(_: ov.StepInfo) -> None:
        seen.update(precisions())
        with backends.cudnn.flags():  # On exit, this makes convolutions inherit their precision again.
            pass

    with backends.flags(fp32_precision="tf32"):
        train(on_step=on_step)
        assert seen == {"ieee"}
        assert precisions() == {"tf32"}
    assert backends.cudnn.fp32_precision == backends.cuda.matmul.fp32_precision == "none"


@pytest.mark.parametrize("precision", ["high", "medium"])
def test_a_run_in_fp32_sets_the_matmul_precision_only_while_it_lasts(precision: str) -> None:
    seen: list[str] = []
    torch.set_float32_matmul_precision(precision)
    try:
        train("train.steps=1", on_step=lambda _: seen.append(torch.get_float32_matmul_precision()))
        assert [*seen, torch.get_float32_matmul_precision()] == ["highest", precision]
    finally:
        torch.set_float32_matmul_precision("highest")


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
    assert train(resume=True).step == 2


@pytest.mark.filterwarnings("ignore:nothing was trained")
def test_the_cell_of_the_notebook_resumes_only_an_unfinished_run_of_the_same_text() -> None:
    cells = {cell["id"]: cell for cell in json.loads((ROOT / "examples/oasis.ipynb").read_text())["cells"]}
    code = "".join(cells["loss"]["source"]).replace("%pip", "assert False  #")
    code = code.replace('"train.steps=20"', f"*{SHORT}, 'train.steps=2'")
    code = code.replace("ov.train(", "result = ov.train(").replace("resume=True", "resume=True, on_step=on_step")

    def run_cell(text: str, on_step: object = None) -> str:
        variables: dict[str, Any] = {"In": [text], "on_step": on_step}
        exec(text, variables)
        return str(variables["result"].model.parent)

    with pytest.raises(KeyboardInterrupt):
        run_cell(code, lambda _: signal.raise_signal(signal.SIGINT))
    (interrupted,) = map(str, Path("runs").iterdir())
    edited = run_cell(code.replace("0.5 *", "1.0 *"))
    assert run_cell(code) == interrupted
    assert run_cell(code) not in (interrupted, edited)
    assert logged("loss/spectrum", edited)[1] == pytest.approx(2 * logged("loss/spectrum", interrupted)[1], rel=1e-4)


@pytest.mark.parametrize("name", ["gan--model-b", "x--resume", "runs/--out", "--model-b", "--model/a"])
def test_a_message_keeps_a_path_that_looks_like_an_option(name: str) -> None:
    with pytest.raises((ValueError, RuntimeError)) as raised:
        train(f"data.train={name}")
    assert name in str(raised.value)


def test_advice_of_several_overrides_is_a_sentence() -> None:
    with pytest.raises((ValueError, RuntimeError), match=r"fit with the override data\.frames=5 and the override"):
        train("data.frames=33", "data.width=1024", "data.height=1024")


def test_a_second_run_at_the_same_time_is_refused() -> None:
    with pytest.raises(RuntimeError, match="already training"):
        train(on_step=lambda _: train("output=other"))


def test_a_run_scores_its_test_sets_and_the_stock_programs_use_its_result() -> None:
    train(write_test_set(), losses=lambda _: {"judge": Judge()})
    assert "evaluation/set/psnr" in Path("run/log.csv").read_text()
    run("oasis-infer", "set/LQ/a.mkv", "out.mkv", "--model", "run", "--device", "cpu")
    assert "PSNR" in run("oasis-eval", "out.mkv", "set/GT/a.mkv", "--metrics", "psnr", "--device", "cpu")
