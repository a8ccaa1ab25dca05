"""Loads the compiled operators, `torch.ops.oasis`, and calls them."""

import json
import os
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import torch

StrPath = str | os.PathLike[str]

_FOLDER = Path(__file__).parent / "lib"
_REINSTALL = "reinstall oasis-vsr with pip install --no-cache-dir --force-reinstall --no-deps"


def _abi(version: str) -> str:
    """Returns the part of a torch version that identifies its ABI.

    The variants of a release (+cpu, +cu130) share an ABI. In 2.11.0a0+eb65b36914, the suffix names the commit.
    """
    public = version.partition("+")[0]
    return public if re.fullmatch(r"[\d.]+(post\d+)?", public) else str(version)


def _load() -> str:
    """Loads the library and returns the version of OASIS.

    LibTorch has no stable ABI, so this rejects a torch other than the one that the library was built for.
    """
    try:
        build = json.loads((_FOLDER / "build.json").read_text())
    except FileNotFoundError:
        raise ImportError(f"{_FOLDER.parent} holds only the sources of oasis-vsr: install it with pip") from None
    same_cuda = not build["cuda"] or (torch.version.cuda or "").startswith("13.")
    if _abi(torch.__version__) != _abi(build["torch"]) or not same_cuda:
        built_for = build["torch"] + (" with CUDA 13" if build["cuda"] else "")
        raise ImportError(f"oasis-vsr was built for torch {built_for}, but found {torch.__version__}: {_REINSTALL}")
    try:
        torch.ops.load_library(_FOLDER / "liboasis_vsr.so")  # type: ignore[no-untyped-call]
    except OSError as error:
        reason = str(error.__cause__ or error)
        advice = f"install what is missing, or {_REINSTALL}"
        if "libstdc++" in reason:
            advice = f"the compiler was not that of this Python's environment; unset CXX, and {_REINSTALL}"
        raise ImportError(f"{reason}: {advice}") from None
    return str(build["version"])


VERSION = _load()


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
