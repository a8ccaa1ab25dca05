"""Reads the programs' JSON for scripts/reproduce: `reproduce_facts.py WORK_FOLDER QUESTION [ARGUMENT...]`."""

from __future__ import annotations

import json
import os
import shutil
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

STAGES = ("1", "2")
VIDEO_LIST = "reproduce.videos.json"


def read_json(path: Path) -> Any:
    return json.loads(path.read_text())


def tell(work: Path, level: str, text: str) -> None:
    """Prints a message and keeps it for the report. An error also exits."""
    print(f"[reproduce] {level}: {text}", file=sys.stderr)
    with (work / "messages.txt").open("a") as messages:
        print(f"{level}: {text}", file=messages)
    if level == "error":
        sys.exit(1)


def planned(work: Path, stage: str, key: str) -> Any:
    return read_json(work / f"plan{stage}.json")[key]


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
    clips = [Path(clip["path"]).resolve() for clip in read_json(output / "index.json")["clips"]]
    files = {(videos / name).resolve() for name in list_videos(videos)}
    return not set(clips) <= files | {file.parent for file in files}


def check(work: Path) -> str:
    """Checks what concerns both stages together."""
    outputs = [Path(planned(work, stage, "output")) for stage in STAGES]
    videos = Path(planned(work, "1", "videos"))
    if outputs[0] == outputs[1]:
        tell(work, "error", "both stages would write to one folder: omit --set output, and change the working directory")
    for output in outputs:
        if has_other_videos(output, videos):
            tell(work, "error", f"{output} was begun with other videos than {videos} has now: restore them, move that "
                                "folder away, or use another working directory")
    need = sum(planned(work, stage, "disk_bytes") for stage, output in zip(STAGES, outputs)
               if not (output / "reproduce.done").exists())
    free = shutil.disk_usage(work).free
    if need > free:
        tell(work, "warning", f"the disk lacks {(need - free) / 1e9:.1f} GB: free some space, or delete "
                              f"{outputs[0]}/checkpoints once stage 2 has begun")
    return f"Both stages need another {need / 1e9:.1f} GB of disk, and {free / 1e9:.1f} GB are free."


def rehearsal_steps(work: Path, stage: str) -> int:
    """A third of the steps are timed. A rehearsal is never longer than its run."""
    return int(min(planned(work, stage, "steps"), planned(work, stage, "untimed_steps") * 3 // 2))


def hours(work: Path) -> str:
    lines = []
    for stage in STAGES:
        timed, steps = read_json(work / f"rehearsal{stage}.json")["timed"], planned(work, stage, "steps")
        if timed["steps"] == 0:
            lines.append(f"- Stage {stage}: the rehearsal was too short to time.")
            continue
        seconds = timed["seconds"] / timed["steps"]
        lines.append(f"- Stage {stage}: about {steps * seconds / 3600:.2f} hours ({steps} steps of {seconds:.2f} s, without "
                     f"validation), {timed['waited'] / timed['seconds']:.0%} of them waiting for data.")
    return "\n".join(lines)


def claim(work: Path, stage: str) -> Path:
    """Records the videos in the stage's output folder, and returns that folder."""
    output = Path(planned(work, stage, "output"))
    if not (output / VIDEO_LIST).exists():
        output.mkdir(parents=True, exist_ok=True)
        part = output / f"{VIDEO_LIST}.part"
        part.write_text(json.dumps(list_videos(Path(planned(work, stage, "videos")))))
        part.rename(output / VIDEO_LIST)
    return output


def recommended(work: Path, stage: str) -> str:
    output = Path(planned(work, stage, "output"))
    result = read_json(output / "result.json")
    comparison = result["comparison"]
    if comparison and comparison["failed"]:
        tell(work, "error", f"stage {stage} did not beat its untrained start model: see {output}/report.html")
    return str(comparison["recommended"] if comparison else result["model"])


if __name__ == "__main__":
    questions: dict[str, Callable[..., object]] = {
        "planned": planned, "check": check, "rehearsal-steps": rehearsal_steps, "hours": hours, "claim": claim,
        "recommended": recommended}
    print(questions[sys.argv[2]](Path(sys.argv[1]), *sys.argv[3:]))
