"""Gives a script the command lines of the four programs."""

import argparse
import sys
import warnings
from pathlib import Path
from typing import NoReturn

import torch

from ._program import exit_with
from ._training import MakeDataset, MakeLosses, OnStep, read_script, train_main


def _warn_of_another_script() -> None:
    """Warns if `--model` is in a run with an adapter, and that run's script is not this one."""
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("--model", nargs="?", type=Path)
    if (model := parser.parse_known_args()[0].model) is None:
        return
    for run in (model, *model.parents[:2]):  # It may name the run, its model/ or best/, or a checkpoint.
        copy = run / "script.py"
        has_adapter = (run / "run.json").is_file() and any(run.glob("*/adapter.safetensors"))
        if has_adapter and copy.is_file() and copy.read_bytes() != read_script():
            warnings.warn(
                f"{model} was trained by another script than this one. If the adapter has changed since, the output "
                f"is wrong: run {copy} instead",
                stacklevel=3,
            )


def main(
    *, losses: MakeLosses | None = None, dataset: MakeDataset | None = None, on_step: OnStep | None = None
) -> NoReturn:
    """Runs the program that the script's first argument names, with what the script has registered, and exits.

    `python paper.py infer IN OUT` runs `oasis-infer IN OUT`, and likewise `train`, `route` and `eval`. Without one of
    these words, the script trains. The arguments of this function are those of `train`, and only training uses them.
    """
    command = sys.argv.pop(1) if sys.argv[1:2] in (["train"], ["route"], ["infer"], ["eval"]) else "train"
    if command == "train":
        train_main(losses=losses, dataset=dataset, on_step=on_step)
    _warn_of_another_script()
    exit_with(getattr(torch.ops.oasis, f"{command}_main"))
