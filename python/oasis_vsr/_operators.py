"""Degradation operators that are written in Python."""

import dataclasses
from collections.abc import Callable, Mapping, Sequence
from typing import Any, NamedTuple

import torch
from torch import Tensor

from ._library import callback


@dataclasses.dataclass(frozen=True)
class Range:
    """Declares a random number, which is drawn uniformly for a clip's first frame.

    If the pipeline has `temporal` settings, it drifts by up to `step` per frame. In YAML, it is written
    `{range: [low, high], step: s}`.
    """

    low: float
    high: float
    step: float = 0


class Choice(dict[str, float]):
    """Declares a random choice among names with relative probabilities: `Choice(horizontal=3, vertical=1)`."""


class Draws:
    """The values of an operator's parameters for one clip. They depend only on the seed and the sample's number.

    Attributes:
        generator: The source of the operator's own random numbers, as in `torch.randn(shape, generator=...)`. The
            default generator would make the samples irreproducible, because the loader's threads share it.
    """

    def __init__(
        self,
        numbers: Mapping[str, list[float]],
        choices: Mapping[str, list[str]],
        settings: Mapping[str, Any],
        generator: torch.Generator,
    ) -> None:
        self._values: dict[str, Mapping[str, Any]] = {"Range": numbers, "Choice": choices, "fixed setting": settings}
        self.generator = generator

    def _find(self, kind: str, key: str) -> Any:
        if key not in self._values[kind]:
            raise KeyError(f"register_operator has declared no {kind} '{key}'")
        return self._values[kind][key]

    def number(self, key: str, frame: int) -> float:
        """Returns the value of a `Range` in a frame, counted from 0."""
        return float(self._find("Range", key)[frame])

    def choice(self, key: str, frame: int) -> str:
        """Returns the name that a `Choice` has in a frame, counted from 0."""
        return str(self._find("Choice", key)[frame])

    def setting(self, key: str) -> Any:
        """Returns a fixed setting."""
        return self._find("fixed setting", key)


Operator = Callable[[list[Tensor], Draws], Sequence[Tensor]]
Parameter = Range | Choice | bool | int | float | str | Sequence[float]


class _Declared(NamedTuple):
    ranges: dict[str, list[float]]
    choices: dict[str, dict[str, float]]
    settings: dict[str, Any]


_OPERATORS: dict[str, tuple[Operator, _Declared]] = {}


def register_operator(name: str, function: Operator, /, **parameters: Parameter) -> None:
    """Lets a degradation pipeline of this process use `function` as `op: NAME`, in training and in `degrade`.

    Args:
        name: Case-insensitive. Registering a name again replaces the operator.
        function: Takes a list of frames and the `Draws`, and returns as many frames. Each is RGB `[3, H, W]`, float32,
            on the CPU, and in [-1, 1] but not clamped; their sizes may differ. The function may resize them, unless it
            follows the pipeline's last `resize_to_target`. It runs without gradients, on several threads at once.
        **parameters: The operator's keys in YAML, with their defaults. A `Range` or `Choice` is drawn at random. A
            bool, int, float, str or list of numbers is a fixed setting, whose value in YAML must have the same type.
    """
    if not callable(function):
        raise TypeError(f"function must be callable, not {type(function).__name__}")
    declared = _Declared({}, {}, {})
    for key, default in parameters.items():
        if isinstance(default, Range):
            declared.ranges[key] = [float(value) for value in dataclasses.astuple(default)]
        elif isinstance(default, Choice):
            declared.choices[key] = {option: float(weight) for option, weight in default.items()}
        elif isinstance(default, int | float | str):
            declared.settings[key] = default
        elif isinstance(default, Sequence):
            declared.settings[key] = tuple(float(value) for value in default)
        else:
            raise TypeError(f"{key} must be a Range, a Choice, a bool, a number, a str or a list of numbers")
    name = name.lower()
    if name not in _OPERATORS:
        torch.ops.oasis.register_operator(name)
    _OPERATORS[name] = function, declared


@callback("operator_parameters(str name) -> (Dict(str, float[]), Dict(str, Dict(str, float)), Dict(str, Any))")
def _operator_parameters(name: str) -> _Declared:
    return _OPERATORS[name][1]


@callback("apply_operator(str name, Tensor[] frames, Any numbers, Any choices, Any settings, Generator g) -> Tensor[]")
def _apply_operator(name: str, frames: list[Tensor], *draws: Any) -> list[Tensor]:
    result = _OPERATORS[name][0](frames, Draws(*draws))
    for frame in result if isinstance(result, list | tuple) else [result]:
        if not isinstance(frame, Tensor):
            raise TypeError(f"operator '{name}' must return a list of tensors, but gave {type(frame).__name__}")
    return list(result)
