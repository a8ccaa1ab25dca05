"""Runs the commands of one step, and collects what the report shows of them."""

import contextlib
import json
import math
import os
import re
import shlex
import signal
import subprocess
import sys
import threading
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Optional

# After these messages, a program still exits with 0.
FALLBACK = re.compile(r"this build has no CUDA kernels|[Tt]he CPU is used")
# The program continues with that kernel's fallback, so the step's values and times still count.
FAILED_KERNEL = re.compile(r"warning: CUDA kernel (\w+) failed its self-check.*")
NOTEWORTHY = re.compile(r"(warning|error|kernels|ballast): |umT5: the |FAIL(ED)? |left out|\[  FAILED  \] [A-Za-z]\S+$|\d+ of \d+ value checks"
                        r"|=+ (ERROR|RACECHECK) SUMMARY: [1-9]")
# The first of these lines name the fault, its kernel and its thread.
SANITIZER_LINE = re.compile(r"(?m)^={9} +(?!COMPUTE-SANITIZER|\w+ SUMMARY)(\S.*)")
SANITIZER_CANNOT_RUN = re.compile("Unable to find injection library|Failed to initialize .*debugger interface|Device not supported"
                                  "|debugging features are disabled|unable to initialize its connection")
LOG_LOCK = threading.Lock()


class StepFailed(Exception):
    """Its text says why."""


class StepSkipped(Exception):
    """The step found that this machine cannot run it. Its text says why."""


class Stopped(Exception):
    """The check ends before this step does."""


@dataclass
class Runner:
    bin: Path
    out: Path
    work: Path  # deleted when no step is left
    device: str
    name: str
    cores: Optional[int] = None  # None if the step has the whole machine
    stop: threading.Event = field(default_factory=threading.Event)
    seconds: float = math.inf  # the time limit of each command
    notes: list[str] = field(default_factory=list)

    @property
    def folder(self) -> Path:
        """The step's own folder, which is empty when the step starts."""
        return self.work / self.name

    def call(self, command: str, **variables: str) -> str:
        """Runs `command`, and returns its output. Its words may name fields of this object, as in {work}/clip.mkv."""
        words = [word.format(python=sys.executable, folder=self.folder, **vars(self)) for word in shlex.split(command)]
        threads = {"OMP_NUM_THREADS": str(self.cores)} if self.cores else {}
        with (self.work / f"{self.name}.log").open("w+b", buffering=0) as log:
            try:
                status = self.execute(words, {**threads, **os.environ, **variables}, log.fileno())
            finally:
                log.seek(0)
                output = log.read().decode(errors="replace")
                with LOG_LOCK, (self.out / "log.txt").open("a", encoding="utf-8") as whole_log:
                    whole_log.write(f"\n===== {self.name}: {shlex.join(words)}\n{output}")
                findings = SANITIZER_LINE.findall(output)
                self.notes += [*findings[:5], *filter(NOTEWORTHY.match, output.splitlines())]
        if obstacle := next(filter(SANITIZER_CANNOT_RUN.search, findings), None):
            raise StepSkipped(f"compute-sanitizer cannot run here: {obstacle}")
        if fallback := FALLBACK.search(output):
            raise StepFailed(fallback[0])
        if status != 0:
            if all(note.startswith("warning") for note in self.notes):
                self.notes += output.splitlines()[-2:]
            raise StepFailed(f"exit status {status}" if status > 0 else f"killed by signal {-status}")
        return output

    def execute(self, words: list[str], environment: dict[str, str], log: int) -> int:
        with subprocess.Popen(words, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                              start_new_session=True) as process:
            start = time.monotonic()
            try:
                while process.poll() is None:
                    if self.stop.wait(0.01):
                        raise Stopped
                    if time.monotonic() - start > self.seconds:
                        raise subprocess.TimeoutExpired(words, self.seconds)
                return process.returncode
            finally:  # Its children must not hold the GPU during the next step.
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)

    def call_for_json(self, command: str, suffix: str = "", **variables: str) -> Any:
        """Runs one of our programs on the device. Its report is returned, and kept with the results."""
        self.call(f"{command} --device {{device}} --json {{out}}/{{name}}{suffix}.json", **variables)
        report = json.loads((self.out / f"{self.name}{suffix}.json").read_bytes())
        if self.device != "cpu" and report.get("device") == "cpu":
            raise StepFailed("it ran on the CPU")
        if report.get("finite") is False:
            raise StepFailed("its values are not finite")
        return report

    def find(self, pattern: str) -> re.Match[str]:
        """Searches the output of the step's last command. The step fails if nothing matches."""
        match = re.search(pattern, (self.work / f"{self.name}.log").read_text(encoding="utf-8", errors="replace"))
        if match is None:
            raise StepFailed(f"its output lacks '{pattern}'")
        return match

    def add_figures(self, **figures: float) -> None:
        """Adds to the report that `call_for_json` has kept."""
        file = self.out / f"{self.name}.json"
        file.write_text(json.dumps(json.loads(file.read_bytes()) | figures))
