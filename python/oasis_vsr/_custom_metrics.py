"""Metrics that are written in Python."""

import functools
import sys
from collections.abc import Callable
from typing import Any

import torch
from torch import Tensor, nn

from ._library import callback
from ._random import own_random_numbers
from .metrics import _loaded

# What the user has registered, and the functions that were built from it, by name in lower case.
_DEFINITIONS: dict[str, Callable[..., Any]] = {}
_FUNCTIONS: dict[str, Callable[..., Any]] = {}


def register_metric(
    name: str, metric: Callable[..., Any], *, higher_is_better: bool, needs_reference: bool = True, pairs: bool = False
) -> None:
    """Lets `--metrics` and `evaluation.metrics` of this process name a metric of your own.

    Args:
        name: Letters, digits, `_` and `-`. Tables show it as given; logs and results have it in lower case. Registering
            a name again replaces the metric.
        metric: Takes a frame of the output and of the reference, and returns one value. Both are RGB `[1, 3, H, W]`,
            float32, in [0, 1], and on the evaluation's device. It runs without gradients. A class is built once,
            without arguments. A module is moved to that device, and put in `eval()` mode.
        higher_is_better: False for a distance.
        needs_reference: If False, the metric gets the output alone.
        pairs: If True, the metric gets each two consecutive frames as `[2, 3, H, W]`, and returns one value for them.
    """
    if not callable(metric):
        raise TypeError(f"metric must be a function or a class, not {type(metric).__name__}")
    torch.ops.oasis.register_metric(name, higher_is_better, needs_reference, pairs)
    _DEFINITIONS[name.lower()] = metric
    _FUNCTIONS.pop(name.lower(), None)
    _loaded.cache_clear()


@callback("build_metric(str name, Device device) -> ()")
def _build_metric(name: str, device: torch.device) -> None:
    # This initialises CUDA for Python, which applies any earlier torch.manual_seed, and must not do so for a frame.
    torch.empty(0, device=device)
    metric = _DEFINITIONS[name.lower()]
    kind = metric.func if isinstance(metric, functools.partial) else metric
    with own_random_numbers():
        if isinstance(kind, type) and issubclass(kind, nn.Module):
            metric = metric()
        elif isinstance(kind, type):
            with device:
                metric = metric()
    if isinstance(metric, nn.Module):
        metric.to(device).eval()
    _FUNCTIONS[name.lower()] = metric


@callback("compute_metric(str name, Tensor output, Tensor? reference) -> Tensor")
def _compute_metric(name: str, output: Tensor, reference: Tensor | None) -> Tensor:
    frames = [output] if reference is None else [output, reference]
    metric = _FUNCTIONS[name.lower()]
    with own_random_numbers():
        value = metric(*frames)
    if (torchmetrics := sys.modules.get("torchmetrics")) and isinstance(metric, torchmetrics.Metric):
        metric.reset()  # Some of its metrics would keep every frame.
    try:
        return value if isinstance(value, Tensor) else torch.tensor(value, dtype=torch.float64)
    except (TypeError, ValueError):
        raise TypeError(f"metric '{name}' must return a tensor or a number, not {type(value).__name__}") from None
