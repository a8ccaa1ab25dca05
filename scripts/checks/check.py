"""Runs the steps of a plan, several at a time where the plan allows it, and saves the report after each."""

import fcntl
import math
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent import futures
from pathlib import Path

from . import progress, report
from .machine import Machine
from .plan import Decision, Step, next_step
from .report import Outcome
from .runner import Runner, StepFailed, StepSkipped, Stopped


def say(text: str) -> None:
    print(f"[gpu_check] {text}", flush=True)


def run_step(step: Step, runner: Runner, outcome: Outcome) -> None:
    start = time.monotonic()
    try:
        shutil.rmtree(runner.folder, ignore_errors=True)
        runner.folder.mkdir()
        for name in step.downloads:  # The downloader detects a stalled connection itself.
            runner.call("{bin}/oasis-models get " + name)
        runner.seconds = 3600 * step.hours
        step.action(runner)
        outcome.status = "passed"
    except Stopped:
        outcome.status = "unfinished"
    except subprocess.TimeoutExpired:
        outcome.status, outcome.reason = "timed out", f"stopped after {60 * step.hours:g} minutes"
    except StepSkipped as error:
        outcome.status, outcome.reason = "skipped", str(error)
    except StepFailed as error:
        outcome.status, outcome.reason = "failed", str(error)
    except (OSError, ValueError, LookupError) as error:  # A program is missing, or its JSON is not as expected.
        outcome.status, outcome.reason = "failed", f"{type(error).__name__}: {error}"
    finally:
        outcome.seconds, outcome.notes = round(time.monotonic() - start), runner.notes


def wait_for_first(running: list[futures.Future[None]], deadline: float) -> set[futures.Future[None]]:
    """Waits in short intervals: a signal that reaches another thread is handled only when the main thread wakes up."""
    while running and time.monotonic() < deadline:
        if done := futures.wait(running, 0.1, futures.FIRST_COMPLETED).done:
            return done
    return set()


def run_steps(waiting: list[Step], outcomes: dict[str, Outcome], machine: Machine, minutes: float,
              make_runner: Callable[[Step, threading.Event], Runner], save: Callable[[], object]) -> None:
    """Returns when all steps have ended or `minutes` have passed. No command outlives this call."""
    deadline, stop = time.monotonic() + 60 * minutes, threading.Event()
    running: dict[futures.Future[None], Step] = {}
    with futures.ThreadPoolExecutor(machine.cores) as pool:
        try:
            while (waiting or running) and time.monotonic() < deadline:
                save()
                while step := next_step(waiting, list(running.values()), machine):
                    waiting.remove(step)
                    outcome = outcomes[step.name]
                    if lacking := [name for name in step.after if outcomes[name].status != "passed"]:
                        outcome.status, outcome.reason = "skipped", f"needs the step {lacking[0]}"
                        say(f"{step.name}: skipped ({outcome.reason})")
                    else:
                        say(f"{step.name}: started")
                        running[pool.submit(run_step, step, make_runner(step, stop), outcome)] = step
                for ended in wait_for_first(list(running), deadline):
                    ended.result()
                    outcome = outcomes[running.pop(ended).name]
                    say(f"{outcome.name}: {outcome.status} ({outcome.reason or f'{outcome.seconds} s'})")
        finally:
            stop.set()


def prepare_environment(machine: Machine, work: Path) -> None:
    for name in ("OASIS_CUSTOM_KERNELS", "OASIS_SKIP_KERNEL_CHECK"):
        if os.environ.pop(name, None):
            say(f"{name} is ignored, because the kernels are what is checked")
    # This order is that of nvidia-smi. /tmp may be in RAM, or too small for random weights.
    os.environ.update(CUDA_DEVICE_ORDER="PCI_BUS_ID", TMPDIR=str(work),
                      CUDA_VISIBLE_DEVICES=",".join(gpu.selector for gpu in machine.gpus))
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) != signal.SIG_IGN:  # as under nohup
            signal.signal(number, lambda number, _: sys.exit(128 + number))


def run_check(plan: list[Decision], machine: Machine, heading: str, programs: Path, out: Path,
              runner: type[Runner] = Runner, minutes: float = math.inf) -> int:
    """Returns the exit code, which is 0 if a step passed, all others passed or were skipped, and no kernel failed its self-check."""
    work, device = out / progress.WORK, "cuda:0" if machine.gpus else "cpu"
    outcomes = {each.step.name: Outcome(each.step.name, each.step.size, "skipped" if each.obstacle else "unfinished", each.obstacle)
                for each in plan}
    description = "\n".join([heading, *[report.MOCKED] * ("MOCK_CUDA_GPU" in os.environ), machine.describe()])

    def make_runner(step: Step, stop: threading.Event) -> Runner:
        return runner(programs, out, work, device, step.name, step.cores and min(step.cores, machine.cores), stop)

    def save() -> str:
        return report.save(out, description, list(outcomes.values()))

    out.mkdir(parents=True, exist_ok=True)
    with (out / "log.txt").open("a") as log:
        try:
            fcntl.flock(log, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit(f"error: another check is writing to {out}. Wait for it, or set OUT.")
        except OSError:
            say("this file system has no locks; do not run two checks at once")
        if finished := progress.begin(out, list(outcomes), programs, machine):
            say(f"continuing after {len(finished)} finished steps; to start again, delete {os.path.relpath(out)}")
        outcomes |= finished
        prepare_environment(machine, work)
        say(f"the programs' output goes to {os.path.relpath(out)}/log.txt")
        try:
            waiting = [each.step for each in plan if outcomes[each.step.name].status == "unfinished"]
            run_steps(waiting, outcomes, machine, minutes, make_runner, save)
        finally:
            statuses = {outcome.status for outcome in outcomes.values()}
            if "unfinished" not in statuses:
                shutil.rmtree(work, ignore_errors=True)
            print("\n" + save())
            if "unfinished" in statuses:
                say(f"the same command continues with the unfinished steps; {progress.kept_gb(out):.1f} GB are kept for it in "
                    + os.path.relpath(work))
            say(f'please paste {os.path.relpath(out)}/report.txt into a "GPU report" issue')
    return 0 if statuses - {"skipped"} == {"passed"} and not report.failed_kernels(outcomes.values()) else 1
