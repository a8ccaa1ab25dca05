"""tests/golden_suite/recompute_fixtures.py. It runs in this process, so that diffusers is imported only once."""

import importlib
import math
from collections.abc import Callable
from pathlib import Path

import pytest
from safetensors import safe_open
from safetensors.torch import load_file, save_file
from torch import Tensor

from support import ROOT

GOLDEN = ROOT / "tests/golden"
Check = Callable[[Path], int]


@pytest.fixture
def check_folder(monkeypatch: pytest.MonkeyPatch) -> Check:
    monkeypatch.syspath_prepend(ROOT / "tests/golden_suite")
    check: Check = importlib.import_module("recompute_fixtures").check_folder
    return check


def test_the_fixtures_of_the_paper_agree(check_folder: Check, capsys: pytest.CaptureFixture[str]) -> None:
    assert check_folder(GOLDEN) == 0
    count = capsys.readouterr().out.splitlines()[-1].split()[0]
    assert f"the {count} fixtures of the paper's method" in (GOLDEN / "README.md").read_text()


@pytest.mark.parametrize(
    ("fixture", "tensor", "change", "output"),
    [
        ("wan_dit/one_frame", "weights.blocks.0.self_attn.q.weight", lambda x: x * 1.01 + 1e-3, "velocity"),
        ("wan_vae/encode_t1_odd_size", "input.video", lambda x: x + 1e-3, "latent"),
        ("projector/one_frame", "output.latent", lambda x: x + 2e-5, "latent"),
        ("projector/one_frame", "output.latent", lambda x: x * math.nan, "latent"),
        ("projector/one_frame", "output.latent", lambda x: x[None], "latent"),
        ("routed_attention/one_of_each", "input.do", lambda x: x * 1.001, "dq"),
        ("routing/two_videos", "output.assignment", lambda x: x.flip(0), "assignment"),
        ("one_step/mixed_heads", "input.dlatent", lambda x: x * 1.001, "grad.projector.proj.bias"),
        ("losses/fb_mask", "input.flow_bw", lambda x: x + 0.01, "warp"),
    ],
)
def test_a_changed_copy_disagrees(
    fixture: str,
    tensor: str,
    change: Callable[[Tensor], Tensor],
    output: str,
    check_folder: Check,
    capsys: pytest.CaptureFixture[str],
) -> None:
    original, copy = (folder / f"{fixture}.safetensors" for folder in (GOLDEN, Path("changed")))
    copy.parent.mkdir(parents=True)
    tensors = load_file(original)
    with safe_open(original, "pt") as file:
        save_file(tensors | {tensor: change(tensors[tensor])}, copy, file.metadata())
    assert check_folder(Path("changed")) == 1
    assert f"DISAGREES {fixture}, {output}: " in capsys.readouterr().out


def test_a_folder_without_fixtures_is_an_error(check_folder: Check) -> None:
    with pytest.raises(SystemExit, match="has no fixtures"):
        check_folder(Path.cwd())
