"""Decides from the output of `oasis-train --plan --json` what scripts/reproduce does with each stage."""

from __future__ import annotations

import itertools
import os
import shlex
from pathlib import Path
from typing import Any

from reproduce_data import changed_data, read_json

NAMED_CHANGES = 5


class Stage:
    """A stage as the trainer last planned it."""

    def __init__(self, work: Path, number: str) -> None:
        self.number, self.plan = number, read_json(work / f"plan{number}.json")
        self.output, self.start, self.videos = (self.path(key) for key in ("output", "start", "videos"))
        self.state = self.plan.get("state", "new")  # A report may still find the plans of release 0.7.0.
        self.changed_keys = {each["key"]: each for each in self.plan.get("changed_keys") or []}
        self.trains: bool = self.state != "finished" or self.plan["steps"] > self.plan["step"]

    def path(self, key: str) -> Path:
        return Path(os.fsdecode(bytes(self.plan[f"{key}_bytes"])) if f"{key}_bytes" in self.plan else self.plan[key])

    @property
    def result(self) -> Any:
        """The verdict of a finished stage."""
        return self.plan["result"] or {"folder": "model", "comparison": None}

    @property
    def recommended(self) -> str:
        result = self.result
        return str(result["comparison"]["recommended"] if result["folder"] == "start" else self.output / result["folder"])

    @property
    def handed_on(self) -> str:
        """Until stage 1 has a result, stage 2 is planned on the base model, which has the same architecture."""
        return str(self.start) if self.trains else self.recommended

    def obstacle(self) -> str:
        """Returns why this stage cannot be used, whatever the other one holds, or an empty string."""
        if changes := changed_data(self.output, self.videos, self.plan.get("data")):
            more = [f"and {len(changes) - NAMED_CHANGES} more"] if len(changes) > NAMED_CHANGES else []
            return f"{self.output} was begun with other videos than {self.videos} has now: {', '.join(changes[:NAMED_CHANGES] + more)}"
        if self.state == "finished" and self.trains and not self.plan["checkpoints"]:
            return (f"{self.output} finished at step {self.plan['step']}, and has no checkpoint from which to train to "
                    f"step {self.plan['steps']}")
        return self.failure()

    def failure(self) -> str:
        if self.trains or not (self.result["comparison"] or {}).get("failed"):
            return ""
        return f"stage {self.number} did not beat its untrained start model: see {self.output}/report.html"

    def ignored_changes(self) -> list[str]:
        """Lists what would have given other weights. A mere move of the videos or the start model does not count."""
        # `moved` is null for what may be a copy of the videos, and `obstacle` has compared their files.
        changes = [f"{key}: {each['before']} -> {each['now']}" for key, each in self.changed_keys.items()
                   if each["affects_weights"] and key != "start" and each.get("moved", False) is False]
        return changes + (["the start model has other weights or settings"] if self.plan["start_changed"] else [])


def stages(work: Path) -> tuple[Stage, Stage]:
    return Stage(work, "1"), Stage(work, "2")


def move_command(*moved: Stage) -> str:
    places = (moved[0].output.with_name(f"earlier-{number}") for number in itertools.count(1))
    place = shlex.quote(str(next(each for each in places if not os.path.lexists(each))))
    return f"mkdir {place} && mv {shlex.join(str(stage.output) for stage in moved if stage.output.exists())} {place}"


def how_to_continue(first: Stage, second: Stage, commands: tuple[str, ...]) -> str:
    """Says how to use the most advanced stored work, if there is any. `commands` are those that train each stage."""
    stage = second if second.state != "new" else first
    # The plan of stage 2 may have another start model than its checkpoints, and then conflicts with them for that reason.
    start = stage.changed_keys.get("start", {}).get("before")
    if stage.trains and stage.plan["checkpoints"] and (start or not stage.plan["conflict"]):
        start = start or (first.handed_on if stage is second else "")
    elif stage.state != "finished" or (stage.result["comparison"] or {}).get("failed"):
        return ""
    elif stage is second:
        return f"Stage 2 is finished. To use it, run:\n    oasis-infer in.mp4 out.mp4 --model {shlex.quote(second.recommended)}\n"
    else:
        stage, start = second, first.recommended
    options = shlex.join(["--set", f"start={start}", "--resume"] if start else ["--resume"])
    return f"To keep all trained steps and continue with stage {stage.number}, run:\n    {commands[stage is second]} {options}\n"


def how_to_restart(first: Stage, second: Stage) -> str:
    text = f"To train both stages from scratch, as is right after a trial, first run:\n    {move_command(first, second)}"
    can_continue = first.state != "new" and not first.obstacle() and not (first.trains and first.plan["conflict"])
    if can_continue and second.output.exists():
        text += f"\nTo {'continue' if first.trains else 'keep'} stage 1 and restart only stage 2:\n    {move_command(second)}"
    return text


def refusal(first: Stage, second: Stage) -> str:
    """Returns why nothing may be trained, or an empty string."""
    if obstacle := first.obstacle() or second.obstacle():
        return obstacle
    if second.state != "new" and first.trains:
        return (f"stage 1 would now train from step {first.plan['step']} to {first.plan['steps']}, but {second.output} "
                "has already begun, and would never use the result")
    if second.plan["start_changed"]:
        return (f"{second.output} began from other weights or settings than the result of stage 1, "
                f"{first.recommended}, has now")
    return ""
