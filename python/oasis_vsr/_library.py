"""Loads the compiled operators, `torch.ops.oasis`, calls them, and lets them call back."""

import os
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

import torch

from oasis_vsr_launcher import REINSTALL, check_build

StrPath = str | os.PathLike[str]
Function = TypeVar("Function", bound=Callable[..., Any])

_FOLDER = Path(__file__).parent / "lib"


def _load() -> str:
    """Loads the library and returns the version of OASIS."""
    version = check_build(_FOLDER.parent, torch.__version__, torch.version.cuda)
    try:
        torch.ops.load_library(_FOLDER / "liboasis_vsr.so")  # type: ignore[no-untyped-call]
    except OSError as error:
        reason = str(error.__cause__ or error)
        advice = f"install what is missing, or {REINSTALL}"
        if "libstdc++" in reason:
            advice = f"the compiler was not that of this Python's environment; unset CXX, and {REINSTALL}"
        raise ImportError(f"{reason}: {advice}") from None
    return version


VERSION = _load()
_CALLBACKS = torch.library.Library("oasis_python", "FRAGMENT")  # type: ignore[no-untyped-call]


def callback(schema: str) -> Callable[[Function], Function]:
    """Returns a decorator that lets C++ call a function (csrc/callbacks.h), by the name and types in `schema`."""

    def register(function: Function) -> Function:
        name = _CALLBACKS.define(schema)  # type: ignore[no-untyped-call]
        _CALLBACKS.impl(name, function, "CompositeImplicitAutograd")  # type: ignore[no-untyped-call]
        return function

    return register


def call(operator: Callable[..., Any], *arguments: object) -> Any:
    """Calls an operator that stops on SIGINT.

    Python's handler then runs, and usually raises KeyboardInterrupt. If it returns instead, the call starts again.
    """
    while True:
        try:
            return operator(*arguments)
        except RuntimeError as error:
            if error.args != ("interrupted",):
                raise


def tied_to(network: object, result: torch.Tensor) -> torch.Tensor:
    """Makes the autograd graph of `result` keep a C++ network alive, since the backward pass recomputes its layers."""
    node = (result if result._base is None else result._base).grad_fn  # a view's own grad_fn can be replaced
    if node is not None:
        node.metadata["oasis_vsr"] = network  # type: ignore[index]
    return result


def check_tensors(**tensors: object) -> None:
    """Raises TypeError, with the argument's name, for anything but dense tensors."""
    for name, value in tensors.items():
        if not isinstance(value, torch.Tensor) or value.layout != torch.strided:
            kind = value.layout if isinstance(value, torch.Tensor) else type(value).__name__
            raise TypeError(f"{name} must be a dense torch.Tensor, not {kind}")
