"""Counts the operations of an adapter, for `oasis-eval --compare --cost`."""

import logging
from collections.abc import Sequence
from typing import Any

import torch
from torch import Tensor

from ._adapter import Instance, TokenGrid
from ._library import callback


def _attention_flops(
    q: torch.Size, _k: torch.Size, _v: torch.Size, grid: Sequence[int], patterns: Sequence[str], **_: object
) -> int:
    """The formula for `ov.attention`, which torch's counter would take as free."""
    batch, _tokens, heads, dim = q
    pairs = sum(int(torch.ops.oasis.attention_pairs(grid, pattern)) for pattern in patterns)
    return 4 * batch * dim * pairs * heads // len(patterns)


def _make_counter() -> Any:
    """Imports torch's counter, without its warning that Triton is missing, and returns an instance."""
    logger = logging.getLogger("torch.utils.flop_counter")
    was_disabled, logger.disabled = logger.disabled, True
    try:
        from torch.utils.flop_counter import FlopCounterMode
    finally:
        logger.disabled = was_disabled
    return FlopCounterMode(display=False, custom_mapping={torch.ops.oasis.attention: _attention_flops})


@callback("count_adapter_macs(Tensor handle, int[] lq, int[] latent, int[] grid, int dim, int layers) -> float")
def _count_adapter_macs(
    handle: Tensor, lq: list[int], latent: list[int], grid: list[int], dim: int, layers: int
) -> float:
    """Runs all hooks on meta tensors of these shapes. The instance stays on the meta device."""

    def meta(*shape: int) -> Tensor:
        return torch.empty(shape, device="meta")

    instance, tokens = Instance.of(handle), TokenGrid(*grid)
    counter = _make_counter()
    try:
        adapter = instance.module
        adapter.to("meta")
        adapter.train(False)
        with counter:
            adapter.after_projector(meta(*latent), meta(*lq))
            for block in range(layers):
                adapter.after_block(meta(1, tokens.frames * tokens.rows * tokens.cols, dim), block, tokens)
            adapter.after_step(meta(*latent), meta(*latent))
    except Exception as error:
        reason = str(error).split(". ")[0]  # For `nonzero`, torch goes on to advise a setting that would miscount.
        raise RuntimeError(f"the adapter '{instance.name}' fails on meta tensors: {reason}") from error
    return float(counter.get_total_flops() / 2)
