"""Decides from the output of `oasis-train --plan --json` what scripts/reproduce does with each stage."""

from __future__ import annotations

import itertools
import json
import os
import shlex
from pathlib import Path
from typing import Any
from urllib.parse import unquote

VIDEO_LIST = "reproduce.videos.json"


def read_text(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="surrogateescape")


def read_json(path: Path) -> Any:
    return json.loads(read_text(path))


def list_videos(videos: Path) -> dict[str, int]:
    """Maps relative paths to sizes, which stay the same when a dataset is copied to another machine."""
    sizes = {".": videos.stat().st_size} if videos.is_file() else {}
    for folder, folders, names in os.walk(videos, followlinks=True):
        folders[:] = [name for name in folders if not name.startswith(".")]
        files = (Path(folder, name) for name in names if not name.startswith("."))
        sizes |= {str(file.relative_to(videos)): file.stat().st_size for file in files if file.exists()}
    return sizes


def has_other_videos(output: Path, videos: Path) -> bool:
    if (output / VIDEO_LIST).exists():
        return bool(read_json(output / VIDEO_LIST) != list_videos(videos))
    if not (output / "start").exists():
        return False
    # oasis-train began this run by itself. Without an index, it trained on packed samples.
    if not (output / "index.json").exists():
        return True
    names = [clip["path"] for clip in read_json(output / "index.json")["clips"]]
    # The index escapes a name that is not UTF-8.
    clips = [Path(name if os.path.exists(name) else unquote(name, errors="surrogateescape")).resolve() for name in names]
    files = {(videos / name).resolve() for name in list_videos(videos)}
    return not set(clips) <= files | {file.parent for file in files}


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

    def obstacle(self) -> str:
        """Returns why this stage cannot be used, whatever the other one holds, or an empty string."""
        if has_other_videos(self.output, self.videos):
            return f"{self.output} was begun with other videos than {self.videos} has now, and continues only with those"
        if self.state == "finished" and self.trains and not self.plan["checkpoints"]:
            return (f"{self.output} finished at step {self.plan['step']}, and has no checkpoint from which to train to "
                    f"step {self.plan['steps']}")
        return self.failure()

    def failure(self) -> str:
        if self.trains or not (self.result["comparison"] or {}).get("failed"):
            return ""
        return f"stage {self.number} did not beat its untrained start model: see {self.output}/report.html"

    def has_moved(self, key: str) -> bool:
        """Whether a changed key names data that has kept its place relative to the videos."""
        videos = self.changed_keys.get("data.train", {})
        return key.startswith(("data.train", "data.validation")) and len({
            os.path.relpath(*(Path(each.get(side, ".").strip("\"'")) for each in (self.changed_keys[key], videos)))
            for side in ("before", "now")}) == 1

    def ignored_changes(self) -> list[str]:
        """Lists what would have given other weights. A mere move of the videos or the start model does not count."""
        changes = [f"{key}: {each['before']} -> {each['now']}" for key, each in self.changed_keys.items()
                   if each["affects_weights"] and key != "start" and not self.has_moved(key)]
        return changes + (["the start model has other weights"] if self.plan["start_changed"] else [])


def stages(work: Path) -> tuple[Stage, Stage]:
    return Stage(work, "1"), Stage(work, "2")


def move_command(*moved: Stage) -> str:
    places = (moved[0].output.with_name(f"earlier-{number}") for number in itertools.count(1))
    place = shlex.quote(str(next(each for each in places if not os.path.lexists(each))))
    return f"mkdir {place} && mv {shlex.join(str(stage.output) for stage in moved if stage.output.exists())} {place}"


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
        return f"{second.output} began from other weights than the result of stage 1, {first.recommended}, has now"
    return ""
