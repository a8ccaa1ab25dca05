"""Makes this process behave like one of the programs."""

import os
import signal
import sys
import traceback
from collections.abc import Callable
from typing import NoReturn

import torch


def _is_out_of_vram(error: RuntimeError) -> bool:
    # torch reports a convolution whose workspace does not fit like one that cuDNN cannot compute.
    if "unable to find an engine" in str(error):
        return any(torch.cuda.memory_stats(gpu).get("num_ooms") for gpu in range(torch.cuda.device_count()))
    return isinstance(error, torch.OutOfMemoryError)


def exit_with(program: Callable[..., int], *arguments: object) -> NoReturn:
    """Calls the operator of a program with the words of `sys.argv` and `arguments`, and exits with its exit code."""
    # As in the programs, Ctrl-C ends the process until there is something to save.
    if signal.getsignal(signal.SIGINT) is signal.default_int_handler:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
    os.environ["OASIS_LAUNCHER_PYTHON"] = sys.executable  # for the iqa: metrics
    try:
        sys.exit(program([os.fsencode(word) for word in sys.argv], *arguments))
    except RuntimeError as error:
        if not _is_out_of_vram(error):
            raise
        traceback.print_exc()
        sys.exit(4)  # the programs' exit code for a lack of memory
