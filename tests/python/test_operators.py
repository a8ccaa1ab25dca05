"""Tests of degradation operators that are written in Python."""

from pathlib import Path
from typing import Any

import pytest
import torch
from torch import Tensor

import oasis_vsr as ov
from small_run import run_script, train, weights, write_pipeline
from support import ffmpeg, make_clip

HQ = make_clip(3, 32, 32)


def degrade(entry: str, seed: int = 0) -> Tensor:
    write_pipeline(entry)
    return ov.degrade(HQ, "pipeline.yaml", seed=seed)


def grain(frames: list[Tensor], draws: ov.Draws) -> list[Tensor]:
    return [frame + 0.2 * torch.randn(frame.shape, generator=draws.generator) for frame in frames]


def test_yaml_overrides_the_declared_parameters() -> None:
    seen: list[tuple[object, ...]] = []

    def probe(frames: list[Tensor], draws: ov.Draws) -> list[Tensor]:
        torch.testing.assert_close(torch.stack(frames), HQ / 127.5 - 1)
        seen.append((draws.number("amount", 2), draws.choice("way", 2), *map(draws.setting, fixed)))
        return frames

    fixed: dict[str, Any] = {"flag": False, "taps": 3, "gain": 0.5, "mode": "a", "kernel": [1, 2]}
    ov.register_operator("Probe", probe, amount=ov.Range(4, 4), way=ov.Choice(up=1, down=0), **fixed)
    degrade("{op: probe}")
    degrade("{op: probe, amount: {range: [7, 7]}, way: {down: 1}, flag: on, taps: 5, gain: 2, mode: 1, kernel: [3]}")
    assert repr(seen) == repr([(4.0, "up", False, 3, 0.5, "a", [1.0, 2.0]), (7.0, "down", True, 5, 2.0, "1", [3.0])])
    with pytest.raises(ValueError, match="did you mean 'taps'"):
        degrade("{op: probe, tapps: 5}")


def test_registering_a_name_again_replaces_the_operator() -> None:
    ov.register_operator("flat", lambda frames, _: [frame.fill_(-1) for frame in frames])
    assert degrade("{op: flat}").max() == 0
    ov.register_operator("FLAT", lambda frames, draws: [frame.fill_(draws.setting("to")) for frame in frames], to=1)
    assert degrade("{op: flat}").min() == 255
    with pytest.raises(ValueError, match="cannot register the operator 'blur'"):
        ov.register_operator("blur", grain)


@pytest.mark.usefixtures("training_inputs")
def test_the_generator_depends_on_the_sample_but_not_on_the_loader_threads() -> None:
    ov.register_operator("grain", grain)
    assert not torch.equal(degrade("{op: grain}", seed=0), degrade("{op: grain}", seed=1))
    for threads in (1, 4):
        train(write_pipeline("{op: grain}"), f"data.threads={threads}", f"output=on{threads}")
    assert weights("on1") == weights("on4")


@pytest.mark.usefixtures("training_inputs")
def test_a_new_run_does_not_reuse_a_head_map_that_an_operator_has_shaped(capfd: pytest.CaptureFixture[str]) -> None:
    def fail(_: ov.LossInputs) -> Tensor:
        raise LookupError

    # Videos are routed without the degradation, but photos are routed on the training samples.
    Path("photos").mkdir()
    ffmpeg("-f", "lavfi", "-i", "mandelbrot=size=256x256", "-frames:v", 1, "photos/a.png")
    settings = "start=wan-mini", "head_map=start", "data.train=photos", "data.stills=motion", "routing_samples=1"
    ov.register_operator("grain", grain)
    for _ in range(2):
        with pytest.raises(LookupError):
            train(*settings, write_pipeline("{op: grain}"), losses=lambda _: {"fail": fail})
        assert "heads stay global" in capfd.readouterr().err


PACK = """
import pathlib, sys, oasis_vsr as ov

options = sys.argv[:]

def pack(folder, count, *more):
    sys.argv = [*options, str(count), "--degrade-to", folder, *more]
    try:
        ov.train_main()
    except SystemExit as end:
        print(end.code, flush=True)

ov.register_operator("grain", lambda frames, _: frames[1:])
pack("mine", 1)  # This fails, and leaves nothing to protect.
ov.register_operator("grain", lambda frames, _: [frame + 0.1 for frame in frames])
pack("mine", 1)
pack("mine", 1)
for record in pathlib.Path("mine").glob("samples.json"):  # Release 0.16.0 recorded a hash of the source.
    old = '"made_from": {"code or constants of the operator \\'grain\\'": "0", '
    record.write_text(record.read_text().replace('"made_from": {', old))
pack("mine", 2, "--resume")
for count in 1, 2:
    pack("built-in", count, "--set=degradation=stage1")
"""


@pytest.mark.usefixtures("training_inputs")
@pytest.mark.parametrize("amount", [["--samples"], ["--whole", "--seeds"]], ids=["samples", "test set"])
def test_a_folder_with_samples_of_an_operator_needs_resume(amount: list[str]) -> None:
    Path("pack.py").write_text(PACK)
    done = run_script("pack.py", "--set", write_pipeline("{op: grain}"), *amount)
    assert done.stdout.split() == ["1", "0", "2", "0", "0", "0"], done.stderr
    assert "mine already has samples, and OASIS cannot tell whether your degradation operators" in done.stderr


@pytest.mark.parametrize(
    ("function", "error", "message"),
    [
        (lambda frames, _: None, TypeError, "operator 'wrong' must return a list of tensors, but gave NoneType"),
        (lambda frames, _: [frame.numpy() for frame in frames], TypeError, "operator 'wrong'.*ndarray"),
        (lambda frames, _: frames[1:], RuntimeError, "operator 'wrong': it received 3 frames, but returned 2"),
        (lambda _, draws: draws.number("typo", 0), KeyError, "no Range 'typo'"),
    ],
)
def test_a_wrong_operator_is_named(function: Any, error: type[Exception], message: str) -> None:
    ov.register_operator("wrong", function)
    with pytest.raises(error, match=message):
        degrade("{op: wrong}")
