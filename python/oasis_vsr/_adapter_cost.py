"""Counts the operations of an adapter, for `oasis-eval --compare --cost`."""

import logging
import multiprocessing
import os
import signal
from collections.abc import Callable, Sequence
from typing import Any

import torch
from torch import Tensor, nn

from ._adapter import Adapter, Instance, TokenGrid
from ._library import callback

_LIMIT_SECONDS = 300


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


def _run_hooks(adapter: Adapter, lq: list[int], latent: list[int], grid: TokenGrid, dim: int, layers: int) -> int:
    """Runs all hooks on meta tensors of these shapes, and leaves the process unfit for other work.

    Returns the number of parameters in the modules that they call outside the adapter, such as a global backbone.
    """

    def meta(*shape: int) -> Tensor:
        return torch.empty(shape, device="meta")

    # Autocast refuses the device "meta", and for "cuda" it asks the driver, which a forked process cannot do.
    autocast: Any = torch.autocast
    initialise = autocast.__init__
    autocast.__init__ = lambda self, *_, **__: initialise(self, "cpu", enabled=False)
    adapter.to("meta")
    adapter.train(False)
    known = set(adapter.parameters())
    others: list[int] = []

    def count_module(module: nn.Module, inputs: Sequence[object]) -> None:
        others.extend(parameter.numel() for parameter in module.parameters() if parameter not in known)
        if any(isinstance(value, Tensor) and value.is_meta for value in inputs):
            module.to("meta")
        known.update(module.parameters())

    nn.modules.module.register_module_forward_pre_hook(count_module)
    adapter.after_projector(meta(*latent), meta(*lq))
    for block in range(layers):
        adapter.after_block(meta(1, grid.frames * grid.rows * grid.cols, dim), block, grid)
    adapter.after_step(meta(*latent), meta(*latent))
    return sum(others)


def _in_forked_process(count: Callable[[], tuple[float, int]]) -> tuple[float, int] | str:
    """Returns the result of `count`, or a text that says why it has none."""
    reader, writer = multiprocessing.Pipe(duplex=False)
    with reader, writer:
        child = os.fork()
        if child == 0:
            try:
                signal.signal(signal.SIGALRM, signal.SIG_DFL)
                signal.alarm(_LIMIT_SECONDS)
                torch.set_num_threads(1)  # OpenMP's threads do not survive a fork.
                writer.send(count())
            except Exception as error:
                # For `nonzero`, torch goes on to advise a setting that would miscount.
                writer.send(str(error).split(". ")[0])
            finally:
                os._exit(0)
        writer.close()
        try:
            result: tuple[float, int] | str = reader.recv()
        except EOFError:
            result = f"a hook crashed, or took more than {_LIMIT_SECONDS} s"
    os.waitpid(child, 0)
    return result


@callback("count_adapter_hooks(Tensor handle, int[] lq, int[] latent, int[] grid, int dim, int layers) -> (float, int)")
def _count_adapter_hooks(
    handle: Tensor, lq: list[int], latent: list[int], grid: list[int], dim: int, layers: int
) -> tuple[float, int]:
    """Counts in another process, because meta tensors can do lasting harm.

    A hook may move a global network to its input's device, or launch a kernel on its null pointer. And `torch.compile`
    never compiles a function that it has first met under the counter.
    """
    instance, counter = Instance.of(handle), _make_counter()

    def count() -> tuple[float, int]:
        with counter:
            other_parameters = _run_hooks(instance.module, lq, latent, TokenGrid(*grid), dim, layers)
        return counter.get_total_flops() / 2, other_parameters

    counts = _in_forked_process(count)
    if isinstance(counts, str):
        raise RuntimeError(f"the adapter '{instance.name}' fails on meta tensors: {counts}")
    return counts
