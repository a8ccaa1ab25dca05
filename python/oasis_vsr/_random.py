"""Makes Python's and NumPy's global generators follow the seed of torch's."""

import contextlib
import random
import sys
from collections.abc import Iterator

import torch


def seed_generators(stream: int = 0) -> None:
    """Seeds `random` and NumPy from the seed that the trainer has just given to torch.

    Each `stream` gets other numbers from the same seed.
    """
    random.seed(torch.initial_seed() + (stream << 64))
    if numpy := sys.modules.get("numpy"):  # torch imports it if it is installed
        numpy.random.seed(random.getrandbits(32))


@contextlib.contextmanager
def own_random_numbers() -> Iterator[None]:
    """Seeds `random` and NumPy, and restores them afterwards."""
    with contextlib.ExitStack() as restore:
        restore.callback(random.setstate, random.getstate())
        if numpy := sys.modules.get("numpy"):
            restore.callback(numpy.random.set_state, numpy.random.get_state())
        seed_generators()
        yield
