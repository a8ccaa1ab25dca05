"""Counts the operations of an adapter, for `oasis-eval --compare --cost`."""

import logging
import multiprocessing
import os
import signal
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import torch
from torch import Tensor, nn
from torch.utils._python_dispatch import TorchDispatchMode
from torch.utils._pytree import tree_leaves, tree_map_only

from ._adapter import Adapter, Instance, TokenGrid
from ._library import callback

_LIMIT_SECONDS = 300
_Counts = tuple[float, int, str]  # the members of `model::HookCost`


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


class _UsedParameters(TorchDispatchMode):  # type: ignore[no-untyped-call]
    """Collects the parameters in use that are not meta tensors, and gives operators meta tensors in their place."""

    def __init__(self) -> None:
        super().__init__()  # type: ignore[no-untyped-call]
        self.found: set[Tensor] = set()

    def before_forward(self, module: nn.Module, inputs: Sequence[object]) -> None:
        """Counts a called module as a whole, and moves its integer and boolean buffers too."""
        self.found.update(parameter for parameter in module.parameters() if not parameter.is_meta)
        if any(isinstance(value, Tensor) and value.is_meta for value in inputs):
            module.to("meta")

    def __torch_dispatch__(
        self, func: Any, types: object, args: Sequence[Any] = (), kwargs: Mapping[str, Any] | None = None
    ) -> Any:
        tensors = [leaf for leaf in tree_leaves((args, kwargs)) if isinstance(leaf, Tensor)]
        parameters = [tensor for tensor in tensors if isinstance(tensor, nn.Parameter) and not tensor.is_meta]
        self.found.update(parameters)
        if parameters or any(tensor.is_meta for tensor in tensors):
            args, kwargs = tree_map_only(Tensor, lambda x: x.to("meta") if x.is_floating_point() else x, (args, kwargs))
        return func(*args, **(kwargs or {}))


def _run_hooks(adapter: Adapter, lq: list[int], latent: list[int], grid: TokenGrid, dim: int, layers: int) -> None:
    """Runs all hooks on meta tensors of these shapes, and leaves the process unfit for other work."""

    def meta(*shape: int) -> Tensor:
        return torch.empty(shape, device="meta")

    # Autocast refuses the device "meta", and for "cuda" it asks the driver, which a forked process cannot do.
    autocast: Any = torch.autocast
    initialise = autocast.__init__
    autocast.__init__ = lambda self, *_, **__: initialise(self, "cpu", enabled=False)
    adapter.after_projector(meta(*latent), meta(*lq))
    for block in range(layers):
        adapter.after_block(meta(1, grid.frames * grid.rows * grid.cols, dim), block, grid)
    adapter.after_step(meta(*latent), meta(*latent))


def _in_forked_process(count: Callable[[], _Counts]) -> _Counts:
    """Returns the result of `count`, or says that it has none."""
    reader, writer = multiprocessing.Pipe(duplex=False)
    with reader, writer:
        child = os.fork()
        if child == 0:
            try:
                signal.signal(signal.SIGALRM, signal.SIG_DFL)
                signal.alarm(_LIMIT_SECONDS)
                torch.set_num_threads(1)  # OpenMP's threads do not survive a fork.
                writer.send(count())
            finally:
                os._exit(0)
        writer.close()
        try:
            result: _Counts = reader.recv()
        except EOFError:
            result = 0.0, 0, f"a hook crashed, or took more than {_LIMIT_SECONDS} s"
    os.waitpid(child, 0)
    return result


@callback(
    "count_adapter_hooks(Tensor handle, int[] lq, int[] latent, int[] grid, int dim, int layers) -> (float, int, str)"
)
def _count_adapter_hooks(
    handle: Tensor, lq: list[int], latent: list[int], grid: list[int], dim: int, layers: int
) -> _Counts:
    """Counts in another process, because meta tensors can do lasting harm.

    A hook may move a global network to its input's device, or launch a kernel on its null pointer. And `torch.compile`
    never compiles a function that it has first met under the counter.
    """
    instance, counter = Instance.of(handle), _make_counter()

    def count() -> _Counts:
        own, used, problem = set(instance.module.parameters()), _UsedParameters(), ""
        nn.modules.module.register_module_forward_pre_hook(used.before_forward)
        try:
            instance.module.to("meta").train(False)
            with counter, used:
                _run_hooks(instance.module, lq, latent, TokenGrid(*grid), dim, layers)
        except Exception as error:
            # For `nonzero`, torch goes on to advise a setting that would miscount.
            problem = str(error).split(". ")[0] or type(error).__name__
        return counter.get_total_flops() / 2, sum(parameter.numel() for parameter in used.found - own), problem

    macs, parameters, problem = _in_forked_process(count)
    return macs, parameters, problem and f"the adapter '{instance.name}' fails on meta tensors: {problem}"
