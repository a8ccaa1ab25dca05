"""Lets a second call continue a check that has unfinished steps. Such a check keeps its work folder."""

import json
import shutil
import sys
from pathlib import Path

from .machine import Machine
from .report import Outcome, result_files

WORK = "gpu_check.work"


def kept_gb(out: Path) -> float:
    """Returns the size of the work folder. The next check reuses or deletes it, so it counts as free."""
    files = {stat.st_ino: stat.st_size for stat in (path.lstat() for path in (out / WORK).rglob("*"))}
    return sum(files.values()) / 1e9


def identify(names: list[str], programs: Path, machine: Machine) -> str:
    """Results of other steps, programs or GPUs must not end up in one report."""
    files = sorted((path.name, path.stat().st_mtime_ns) for path in programs.glob("*"))
    return json.dumps([names, str(programs), files, [gpu.description.partition(",")[0] for gpu in machine.gpus]])


def begin(out: Path, names: list[str], programs: Path, machine: Machine) -> dict[str, Outcome]:
    """Returns the steps that an unfinished call of the same check has run, and deletes what earlier calls left of the others."""
    record, identity = out / WORK / "identity.json", identify(names, programs, machine)
    finished = {}
    if record.exists() and (earlier := json.loads(record.read_text()))[0] != names and earlier[1:] == json.loads(identity)[1:]:
        sys.exit(f"error: {out} holds an unfinished check with other steps. Continue that one, delete the folder, or set OUT.")
    if record.exists() and record.read_text() == identity and (out / "steps.json").exists():
        steps = json.loads((out / "steps.json").read_bytes())
        finished = {step["name"]: Outcome(**step) for step in steps if step["status"] not in ("unfinished", "skipped")}
    else:
        (out / "steps.json").unlink(missing_ok=True)
        (out / "log.txt").write_text("")
        shutil.rmtree(record.parent, ignore_errors=True)
        record.parent.mkdir()
        record.write_text(identity)
    for name in set(names) - set(finished):
        for file in result_files(out, name):
            file.unlink()
    return finished
