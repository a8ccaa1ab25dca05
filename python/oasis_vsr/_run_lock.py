"""The lock that a training run holds, since a process can have only one."""

import threading

RUNNING = threading.Lock()


def is_training() -> bool:
    """Whether a training run is under way in this process."""
    return RUNNING.locked()
