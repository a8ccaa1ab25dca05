"""Tests of scripts that call `ov.train_main`. Each process imports torch, so the tests start few of them."""

import functools
import json
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from small_run import EXAMPLES, SHORT, command, logged, run_script, weights, write_pipeline
from support import manual_block, run

pytestmark = pytest.mark.usefixtures("training_inputs")


def saved_step() -> int:
    names = [path.name.removeprefix("step-") for path in Path("run/checkpoints").glob("step-*")]
    return max((int(name) for name in names if name.isdigit()), default=0)


@pytest.mark.parametrize("ranks", [1, 2])
def test_the_discriminator_example_resumes_exactly_after_sigterm_and_sigkill(ranks: int) -> None:
    script = EXAMPLES / "discriminator.py"
    options = ["--processes", str(ranks), "--resume", "--set=custom.width=2", "--set=train.save_every=3"]
    for number, status in ((signal.SIGTERM, 143), (signal.SIGKILL, -signal.SIGKILL)):
        resumed_at = saved_step()
        with subprocess.Popen(command(script, *options, "--set=train.steps=1000000")) as process:
            deadline = time.monotonic() + 600
            while saved_step() <= resumed_at and process.poll() is None and time.monotonic() < deadline:
                time.sleep(0.02)
            process.send_signal(number)
        assert process.returncode == status
    options.append(f"--set=train.steps={saved_step() + 4}")
    for output in ("run", "whole"):
        done = run_script(script, *options, "--out", output)
        assert done.returncode == 0, done.stderr
        assert ("resuming from step" in done.stderr) == (output == "run")
    assert "critic.safetensors" in weights()
    assert weights() == weights("whole")


TWO_RANKS = """
import os, torch, oasis_vsr as ov

class Frozen(torch.nn.BatchNorm3d):
    def forward(self, inputs):
        return super().forward(inputs.video).mean()

class Judge(ov.Critic):
    def __init__(self):
        super().__init__()
        self.norm = torch.nn.BatchNorm3d(3)
    def model_loss(self, inputs):
        if inputs.step == 0:
            report("start")
        return self.norm(inputs.video).square().mean()
    def critic_loss(self, inputs):
        return self.norm(inputs.hq).square().mean()

rank = os.environ.get("RANK", "launcher")
modules = torch.nn.ModuleDict({"frozen": Frozen(3), "judge": Judge()})
for tensor in modules.state_dict().values():
    tensor.add_(rank == "1")

def report(what):
    with open(f"rank-{rank}.txt", "a") as file:
        print(what, [tensor.tolist() for tensor in modules.state_dict().values()] * (what != "losses"), file=file)

def losses(settings):
    report("losses")
    return dict(modules)

def on_step(info):
    report("step")
    if info.rank == 1 and info.step == 2:
        raise LookupError("a mistake")

ov.train_main(losses=losses, on_step=on_step)
"""


def test_ranks_share_the_modules_of_rank_0_and_an_exception_ends_them_all() -> None:
    Path("train.py").write_text(TWO_RANKS)
    done = run_script("train.py", "--processes", "2", "--set=train.steps=1000000")
    assert done.returncode == 1
    assert "in on_step\n" in done.stderr
    assert "\nLookupError: a mistake" in done.stderr
    assert sorted(path.name for path in Path().glob("rank-*")) == ["rank-0.txt", "rank-1.txt"]
    first, second = (Path(f"rank-{rank}.txt").read_text().splitlines()[:3] for rank in (0, 1))
    assert [line.split()[0] for line in first] == ["losses", "start", "step"]
    assert first == second


STALLED = """
import os, signal, oasis_vsr as ov

def losses(settings):
    os.write(1, b"loading\\n")
    while True:
        signal.pause()

ov.train_main(losses=losses)
"""


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_ends_ranks_that_are_still_creating_their_losses(number: signal.Signals) -> None:
    Path("train.py").write_text(STALLED)
    with subprocess.Popen(command("train.py", "--processes", "2"), stdout=subprocess.PIPE) as launcher:
        try:
            assert launcher.stdout is not None
            assert [launcher.stdout.readline() for _ in range(2)] == [b"loading\n"] * 2
            launcher.send_signal(number)
            assert launcher.wait(timeout=100) == 128 + number
        finally:
            launcher.kill()


PLANNED = """
import sys, torch, oasis_vsr as ov

class Big(ov.Critic):
    model_loss = critic_loss = None

def losses(settings):
    big = Big()
    big.weight = torch.nn.Parameter(torch.empty(settings["trained"], device="meta"))
    big.teacher = torch.nn.Parameter(torch.empty(settings["frozen"], device="meta"), requires_grad=False)
    big.activation_bytes = settings["activations"]
    return {"big": big}

for trained, frozen, activations in ((1, 1, 0), (10**6, 1, 0), (1, 10**15, 0), (1, 1, 10**15), (1, 1, -1)):
    sys.argv += [f"--set=custom={{trained: {trained}, frozen: {frozen}, activations: {activations}}}"]
    try:
        ov.train_main(losses=losses)
    except SystemExit as end:
        print(end.code, flush=True)
"""


def test_the_plan_counts_the_modules_and_errors_give_the_exit_codes_of_the_program() -> None:
    Path("plan.py").write_text(PLANNED)
    done = run_script("plan.py", "--plan", "--json")
    small, code_small, large, code_large, *codes = map(json.loads, done.stdout.splitlines())
    assert [code_small, code_large, *codes] == [0, 0, 4, 4, 2], done.stderr
    assert large["disk_bytes"] - small["disk_bytes"] > 11 * 10**6  # 12 bytes for a weight and its two moments


def test_the_degradation_example_draws_a_preview() -> None:
    done = run_script(EXAMPLES / "motion_blur.py", "--set", write_pipeline("{op: motion_blur}"), "--preview", "1")
    assert done.returncode == 0, done.stderr
    assert Path("run/preview.png").exists()


def test_the_script_of_the_manual_trains() -> None:
    block = functools.partial(manual_block, "python-training.md")
    Path("train.py").write_text(block("def grain"))
    Path("grain.yaml").write_text(block("# grain.yaml"))
    _, *words = shlex.split(block("python train.py"))
    run(sys.executable, "-s", *words, "--device=cpu", *(f"--set={setting}" for setting in SHORT))
    assert logged("loss/spectrum", "runs/mini-stage2")[1] > 0
