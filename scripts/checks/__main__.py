"""Plans or runs the check. scripts/gpu_check calls this from the repository's root."""

import argparse
import math
import os
import re
import subprocess
import sys
import time
from pathlib import Path

from .check import run_check, say
from .machine import Machine, available_cores, available_ram, download_folders, find_gpus, find_other_disks, free_disk
from .plan import decide, select
from .progress import kept_gb
from .published import missing_downloads, published_steps
from .steps import default_steps
from .tools import find_tools


def find_machine(options: argparse.Namespace, out: Path) -> Machine:
    other_disks = find_other_disks(out, download_folders()) if options.published else {}
    gpus = () if options.device == "cpu" else find_gpus(options.device)
    return Machine(gpus, available_ram(), free_disk(out) + kept_gb(out), find_tools(options.bin, options.packed, gpus), other_disks,
                   available_cores())


def describe_build(options: argparse.Namespace) -> str:
    commit = subprocess.getoutput("cat gpu-pack/commit" if options.packed else "git describe --always --dirty 2> /dev/null")
    lines = [f"commit {commit or 'unknown'}, {time.strftime('%F', time.gmtime())}"]
    if options.torch and (options.torch / "version.py").exists():
        lines += re.findall(r"(?m)^(?:__version__|cuda).*", (options.torch / "version.py").read_text())
    return "\n".join(lines)


def minutes(text: str) -> float:
    if not float(text) > 0:
        raise ValueError(text)
    return float(text)


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/gpu_check", usage="see scripts/gpu_check --help")
    parser.add_argument("steps", nargs="*")
    parser.add_argument("--minutes", type=minutes, default=math.inf)
    parser.add_argument("--device", required=True)
    parser.add_argument("--bin", type=Path, required=True)
    parser.add_argument("--torch", type=Path)
    parser.add_argument("--packed", action="store_true")
    parser.add_argument("--plan", action="store_true")
    kind = parser.add_mutually_exclusive_group()
    kind.add_argument("--peers", action="store_true")
    kind.add_argument("--published", action="store_true")
    options = parser.parse_intermixed_args()
    out = Path(os.environ.get("OUT") or Path("gpu-results", "published" * options.published, "selected" * bool(options.steps))).resolve()
    machine = find_machine(options, out)
    missing = missing_downloads(options.bin) if options.published else {}
    try:
        steps = select(published_steps(machine) if options.published else default_steps(machine, options.peers), options.steps)
    except ValueError as error:
        parser.error(str(error))
    plan = decide(steps, machine, missing)
    if options.published:
        say(f"the steps that can run will download {sum(each.download for each in plan):.1f} of {sum(each.size for each in missing.values()):.1f} GB")
    if not options.plan:
        return run_check(plan, machine, describe_build(options), options.bin.resolve(), out, minutes=options.minutes)
    print(machine.describe())
    for each in plan:
        runs = ", ".join(filter(None, ["runs" if each.step.cores else "runs alone", each.step.size,
                                       f"downloads {1000 * each.download:,.0f} MB" if each.download else ""]))
        print(f"{each.step.name:25}{'skipped: ' + each.obstacle if each.obstacle else runs}")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (OSError, subprocess.TimeoutExpired) as error:
        sys.exit(f"error: {error}. Check that nvidia-smi works, and that OUT is a writable folder with free space.")
