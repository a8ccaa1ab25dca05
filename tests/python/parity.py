"""scripts/compare parity. It runs in this process, so that diffusers is imported only once."""

import importlib
import re
import runpy
import shlex
import shutil
import sys
from pathlib import Path
from unittest import mock

import pytest

from support import ROOT, write_program

SMALL_GRID = ("--grid", "2", "4", "4")  # half the time of the default


def program(name: str) -> Path:
    return Path(shutil.which(name) or pytest.fail(f"{name} is not on the PATH"))


@pytest.fixture(autouse=True)
def _peers(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(ROOT / "scripts")
    monkeypatch.setattr(sys, "dont_write_bytecode", sys.dont_write_bytecode)  # the script sets it


def compare(*arguments: str) -> None:
    command = ["compare", "parity", "--threads", "1", "--bin", str(program("oasis-infer").parent), *arguments]
    with mock.patch.object(sys, "argv", command):
        runpy.run_path(str(ROOT / "scripts/compare"), run_name="__main__")


def programs_with_fault(command: str) -> str:
    """Returns a folder of programs whose oasis-infer first runs `command` in the model's folder."""
    find_model = 'for word; do [ "$previous" != --model ] || model=$word; previous=$word; done'
    infer = shlex.quote(str(program("oasis-infer")))
    write_program(Path("bin/oasis-infer"), f'{find_model}\n(cd "$model" && {command}) && exec {infer} "$@"')
    Path("bin/oasis-convert").symlink_to(program("oasis-convert"))
    return "bin"


def errors_in(report: str) -> list[float]:
    return [float(error) for error in re.findall(r"heads: relative RMS error (\S+),", report)]


def test_the_small_size_agrees_to_rounding(capsys: pytest.CaptureFixture[str]) -> None:
    compare()
    report = capsys.readouterr().out
    assert errors_in(report) == pytest.approx([0, 0], abs=1e-4)
    assert "does not check" not in report


def test_a_folder_of_sharded_weights_agrees_in_bf16(capsys: pytest.CaptureFixture[str]) -> None:
    importlib.import_module("peers.parity").save_random_weights("small", Path("published"), shard_size="2MB")
    assert len(list(Path("published/transformer").glob("*.safetensors"))) > 1
    compare("--weights", "published", "--precision", "bf16", *SMALL_GRID)
    assert min(errors_in(capsys.readouterr().out)) > 1e-3  # more than in fp32


def test_a_timestep_that_is_off_by_one_fails() -> None:
    with pytest.raises(SystemExit, match="tolerance with global and routed heads"):
        compare("--bin", programs_with_fault("sed -i 's/^timestep: 799$/timestep: 798/' model.yaml"), *SMALL_GRID)


def test_a_wrong_window_fails_only_the_routed_heads() -> None:
    fault = "if [ -e head_map.yaml ]; then sed -i 's/3, 5, 5/3, 5, 7/' head_map.yaml; fi"
    with pytest.raises(SystemExit, match="tolerance with routed heads"):
        compare("--bin", programs_with_fault(fault), *SMALL_GRID)


def test_a_folder_in_another_layout_is_refused() -> None:
    with pytest.raises(SystemExit, match=r"has no transformer/config\.json"):
        compare("--weights", ".")
