"""Gives a script the command lines of the four programs."""

import sys
from typing import NoReturn

import torch

from ._program import exit_with
from ._training import MakeDataset, MakeLosses, OnStep, train_main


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
    exit_with(getattr(torch.ops.oasis, f"{command}_main"))
