"""Runs the steps of a plan in order, and saves the report after each."""

import fcntl
import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

from . import report
from .machine import Machine
from .plan import Decision, Step
from .report import Outcome
from .runner import Runner, StepFailed, StepSkipped


def say(text: str) -> None:
    print(f"[gpu_check] {text}", flush=True)


def run_step(step: Step, runner: Runner, outcome: Outcome) -> None:
    start = time.monotonic()
    try:
        for name in step.downloads:  # The downloader detects a stalled connection itself.
            runner.call("{bin}/oasis-models get " + name)
        runner.seconds = 3600 * step.hours
        step.action(runner)
        outcome.status = "passed"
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
              runner: type[Runner] = Runner) -> int:
    """Returns the exit code, which is 0 if a step passed and all others passed or were skipped."""
    work = out / "gpu_check.work"
    outcomes = {each.step.name: Outcome(each.step.name, each.step.size, "skipped" if each.obstacle else "unfinished", each.obstacle)
                for each in plan}
    description = "\n".join([heading, *[report.MOCKED] * ("MOCK_CUDA_GPU" in os.environ), machine.describe()])
    out.mkdir(parents=True, exist_ok=True)
    with (out / "log.txt").open("a") as log:
        try:
            fcntl.flock(log, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit(f"error: another check is writing to {out}. Wait for it, or set OUT.")
        except OSError:
            say("this file system has no locks; do not run two checks at once")
        log.truncate(0)
        for name in outcomes:
            for file in report.result_files(out, name):
                file.unlink()
        shutil.rmtree(work, ignore_errors=True)
        work.mkdir()
        prepare_environment(machine, work)
        say(f"the programs' output goes to {os.path.relpath(out)}/log.txt")
        try:
            for step in (each.step for each in plan if not each.obstacle):
                report.save(out, description, list(outcomes.values()))
                outcome = outcomes[step.name]
                print(f"[gpu_check] {step.name}: ", end="", flush=True)
                if step.after and outcomes[step.after].status != "passed":
                    outcome.status, outcome.reason = "skipped", f"needs the step {step.after}"
                else:
                    run_step(step, runner(programs, out, work, "cuda:0" if machine.gpus else "cpu", step.name), outcome)
                print(f"{outcome.status} ({outcome.reason or f'{outcome.seconds} s'})", flush=True)
        finally:
            shutil.rmtree(work, ignore_errors=True)
            print("\n" + report.save(out, description, list(outcomes.values())))
            say(f'please paste {os.path.relpath(out)}/report.txt into a "GPU report" issue')
    return 0 if {outcome.status for outcome in outcomes.values()} - {"skipped"} == {"passed"} else 1
