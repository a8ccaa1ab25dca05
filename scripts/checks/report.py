"""Writes report.txt, steps.json, results.json, results.md and machine.txt."""

import json
import os
import re
import textwrap
from collections.abc import Iterable
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any, Literal

from .runner import FAILED_KERNEL
from .summary import summarise

MAX_NOTES = 12  # of each step; steps.json has them all
MOCKED = "MOCKED: no GPU ran this, and no time is a GPU measurement"


@dataclass
class Outcome:
    name: str
    size: str
    status: Literal["passed", "failed", "timed out", "skipped", "unfinished"] = "unfinished"
    reason: str = ""
    seconds: int = 0
    notes: list[str] = field(default_factory=list)


def result_files(out: Path, step: str) -> list[Path]:
    return [*out.glob(f"{step}.json"), *out.glob(f"{step}.truth.json")]


def timed_rows(run: dict[str, Any]) -> list[dict[str, Any]]:
    return [row for rows in run.values() if isinstance(rows, list) for row in rows if isinstance(row, dict) and "median_seconds" in row]


def format_table(runs: dict[str, Any], outcomes: list[Outcome]) -> str:
    lines = ["| run | part | median, s | TFLOP/s | peak, GB | size |", "|---|---|---|---|---|---|"]
    for step in outcomes:
        for row in timed_rows(runs.get(step.name, {})):
            rate, peak = ("" if row.get(key) is None else f"{row[key] / unit:.4g}"
                          for key, unit in (("gflop_per_second", 1e3), ("peak_bytes", 1e9)))
            lines.append(f"| {step.name} | {row['name']} | {row['median_seconds']:.4g} | {rate} | {peak} | {step.size} |")
    return "\n".join(lines)


def failed_kernels(outcomes: Iterable[Outcome]) -> list[str]:
    """Returns the kernels that failed their self-check in any step."""
    return sorted({match[1] for step in outcomes for match in map(FAILED_KERNEL.match, step.notes) if match})


def new_notes(step: Outcome, warned: set[str]) -> list[str]:
    """Returns the step's notes without the warnings in `warned`, and adds its own to that set."""
    notes = []
    for note in dict.fromkeys(step.notes):
        kernel = FAILED_KERNEL.match(note)  # The rest of this warning differs between runs.
        key = kernel[1] if kernel else note
        if key not in warned:
            notes.append(note)
        if note.startswith("warning") and len(notes) <= MAX_NOTES:
            warned.add(key)
    return notes


def format_report(machine: str, runs: dict[str, Any], outcomes: list[Outcome]) -> str:
    lines = ["----- OASIS gpu_check -----", machine]
    lines += summarise(runs, {step.name: step.size for step in outcomes}, MOCKED in machine)
    if kernels := failed_kernels(outcomes):
        affected = " ".join(step.name for step in outcomes if failed_kernels([step]))
        lines.append(f"note: LibTorch's operators replaced {', '.join(kernels)} after a failed self-check, in these steps: {affected}")
    for status in ("passed", "failed", "timed out", "unfinished"):
        names = " ".join(step.name for step in outcomes if step.status == status)
        if names or status in ("passed", "failed"):
            lines.append(f"{status}: {names or 'nothing'}")
    lines += [f"skipped: {step.name} ({step.reason})" for step in outcomes if step.status == "skipped"]
    warned: set[str] = set()
    for step in (step for step in outcomes if step.status != "skipped"):
        notes = new_notes(step, warned)
        if not (notes or step.reason or (step.size and step.status == "passed")):
            continue
        lines.append(f"{step.name}: " + "; ".join(filter(None, [step.status, step.reason, step.size])))
        lines += ["  " + textwrap.shorten(note, 300) for note in notes[:MAX_NOTES]]
        if len(notes) > MAX_NOTES:
            lines.append(f"  steps.json has {len(notes) - MAX_NOTES} more lines")
    if MOCKED not in machine:
        lines += [f"1.3B model, {row['name']}: {row['median_seconds']:.4g} s" for row in timed_rows(runs.get("routed", {}))]
        lines += [f"1.3B model, decode with --decoder-conv direct: {row['median_seconds']:.4g} s"
                  for row in timed_rows(runs.get("routed-direct", {})) if row["name"] == "decode"]
    return "\n".join([*lines, "-----"])


def with_tilde(text: str) -> str:
    """Writes ~ for the home folder, whose name would identify the user in a public report."""
    home = os.path.expanduser("~")
    for folder in (os.path.normpath(home), os.path.realpath(home)):
        for name in (folder, json.dumps(folder)[1:-1]) if folder != "/" else ():
            text = re.sub(rf"(?<![\w./~-]){re.escape(name)}(?!\.?[\w-])", "~", text)
    return text


def save(out: Path, machine: str, outcomes: list[Outcome]) -> str:
    """Replaces each file atomically, and returns the report."""
    runs = {file.stem: json.loads(file.read_bytes()) for step in outcomes if step.status == "passed" for file in result_files(out, step.name)}
    texts = {
        "machine.txt": machine,
        "results.json": json.dumps({"machine": machine + "\n", **runs}, indent=1),
        "steps.json": json.dumps([asdict(step) for step in outcomes], indent=1),
        "results.md": (MOCKED + "\n\n" if MOCKED in machine else "") + format_table(runs, outcomes),
        "report.txt": format_report(machine, runs, outcomes),
    }
    for name, text in texts.items():
        (out / f"{name}.part").write_text(with_tilde(text) + "\n", encoding="utf-8")
        (out / f"{name}.part").replace(out / name)
    return with_tilde(texts["report.txt"])
