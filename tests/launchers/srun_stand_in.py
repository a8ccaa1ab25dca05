"""Imitates `srun` with two tasks under proctrack/cgroup, which signals a task but not its children.

The tasks' process ids are written to the file `tasks`. The exit code follows _task_finish in Slurm's src/srun/launch.c.
"""

import os
import signal
import sys
from itertools import dropwhile
from pathlib import Path


def main() -> int:
    command = list(dropwhile(lambda word: word.startswith("-"), sys.argv[1:]))
    step = {"SLURM_STEP_ID": "0", "SLURM_STEP_NUM_TASKS": "2"}
    tasks = [os.posix_spawnp(command[0], command, os.environ | step | {"SLURM_PROCID": rank, "SLURM_LOCALID": rank},
                             setsigdef=signal.valid_signals() - {signal.SIGKILL, signal.SIGSTOP}) for rank in "01"]
    Path("tasks.part").write_text(" ".join(map(str, tasks)))
    Path("tasks.part").rename("tasks")
    codes = []
    while tasks:
        task, status = os.wait()
        tasks.remove(task)
        codes.append(os.waitstatus_to_exitcode(status))
        if codes[-1] != 0 and "--kill-on-bad-exit=1" in sys.argv:
            for other in tasks:
                os.kill(other, signal.SIGTERM)
    return 128 - min(codes) if min(codes) < 0 else max(codes)  # A death by signal outranks every exit code.


if __name__ == "__main__":
    sys.exit(main())
