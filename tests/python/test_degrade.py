"""Tests of ov.degrade."""

from pathlib import Path
from typing import Any

import pytest
import torch
from torch import Tensor
from torch.utils.data import DataLoader, Dataset

import oasis_vsr as ov
from support import make_clip

HQ = make_clip(5, 64, 96)


def test_the_result_depends_on_seed_and_pipeline_but_not_on_the_dtype() -> None:
    lq = ov.degrade(HQ, "stage2", seed=0)
    assert (lq.shape, lq.dtype) == ((5, 3, 16, 24), torch.uint8)
    assert torch.equal(ov.degrade(HQ / 255, "stage2", seed=0), lq / 255)
    assert not torch.equal(ov.degrade(HQ, "stage2", seed=1), lq)
    assert not torch.equal(ov.degrade(HQ, "light", seed=0), lq)


def test_a_file_that_only_shrinks_gives_the_block_means(tmp_path: Path) -> None:
    file = tmp_path / "area.yaml"
    file.write_text("degradation:\n  scale: 2\n  pipeline:\n    - {op: resize_to_target, interp: {area: 1}}\n")
    means = torch.nn.functional.avg_pool2d(HQ.float(), 2)
    assert (ov.degrade(HQ, file, seed=0) - means).abs().max() <= 0.501


class Samples(Dataset[Tensor]):
    def __getitem__(self, index: int) -> Tensor:
        return ov.degrade(HQ, "stage2", seed=index)


def test_forked_workers_give_the_samples_of_the_main_process() -> None:
    expected = [Samples()[index] for index in range(4)]
    loader = DataLoader(
        Samples(), batch_size=None, sampler=range(4), num_workers=2, multiprocessing_context="fork", timeout=300
    )
    torch.testing.assert_close(list(loader), expected, rtol=0, atol=0)


@pytest.mark.parametrize(
    ("name", "value", "error"),
    [
        ("hq", HQ[0], ValueError),
        ("hq", HQ[:0], ValueError),
        ("hq", HQ[:, :, 1:], ValueError),
        ("hq", HQ.long(), TypeError),
        ("hq", torch.full(HQ.shape, 200.0), ValueError),
        ("hq", torch.full(HQ.shape, torch.nan), ValueError),
        ("hq", HQ.to("meta"), ValueError),
        ("pipeline", "stage3", ValueError),
    ],
)
def test_a_wrong_argument_is_named(name: str, value: object, error: type[Exception]) -> None:
    arguments: dict[str, Any] = {"hq": HQ, "seed": 0, name: value}
    with pytest.raises(error, match=rf"^{name}\b"):
        ov.degrade(**arguments)
