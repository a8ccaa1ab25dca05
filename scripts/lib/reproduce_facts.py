"""Reads the programs' JSON for scripts/reproduce: `reproduce_facts.py WORK_FOLDER QUESTION [ARGUMENT...]`."""

from __future__ import annotations

import hashlib
import json
import os
import re
import shutil
import sys
from collections.abc import Callable
from pathlib import Path

from reproduce_data import VIDEO_LIST, changed_files, list_videos, read_json, read_text, read_video_list
from reproduce_stages import Stage, how_to_continue, how_to_restart, refusal, stages

DOUBTFUL_FREE_BYTES = 50e12


def tell(work: Path, level: str, text: str) -> None:
    """Prints a message and keeps it for the report. An error also exits."""
    print(f"[reproduce] {level}: {text}", file=sys.stderr)
    with (work / "messages.txt").open("a", errors="surrogateescape") as messages:
        print(f"{level}: {text}", file=messages)
    if level == "error":
        sys.exit(1)


def text_if_any(path: Path) -> str:
    return read_text(path) if path.exists() else ""


def digest(*values: object) -> str:
    return hashlib.sha256(json.dumps(values, sort_keys=True).encode()).hexdigest()


def start_of(work: Path, number: str) -> str:
    first = Stage(work, "1")
    return str(first.start) if number == "1" else first.handed_on


def has_changed_files(work: Path, number: str) -> str:
    stage = Stage(work, number)
    return "yes" if changed_files(stage.output, stage.videos) else "no"


def check_settings(work: Path, *texts: str) -> str:
    """Takes both stages' keys without and then with the user's settings, and the settings that reach both stages."""
    first, second, first_now, second_now, shared = (
        dict(re.findall(r"^([\w.]+)=(.*)", text, re.MULTILINE)) for text in texts)
    for key, value in first_now.items():
        is_set = key not in ("start", "output") and any(f"{key}.".startswith(f"{name}.") for name in shared)
        if is_set and value == second_now.get(key) and first.get(key) != second.get(key):
            tell(work, "warning", f"{key}={value} replaces {first.get(key, 'the default')} in stage 1 and {second.get(key, 'the default')} "
                                  f"in stage 2. To change only one, set stage1.{key} or stage2.{key}.")
    return ""


def judge(work: Path, *commands: str) -> str:
    """Refuses, or says what will happen to each stage."""
    first, second = stages(work)
    if first.output == second.output:
        tell(work, "error", "both stages would write to one folder: omit --set output, and change the working directory")
    if reason := refusal(first, second):
        tell(work, "error", f"{reason}.\n{how_to_continue(first, second, commands)}{how_to_restart(first, second)}")
    lines, ignored = [], ""
    for stage in (first, second):
        step, steps = stage.plan["step"], stage.plan["steps"]
        if stage.trains:
            lines.append(f"Stage {stage.number} trains from step {step} to {max(step, steps)}.")
            continue
        lines.append(f"Stage {stage.number} finished at step {step}, and is kept.")
        if stage.plan["changed_keys"] is None:
            tell(work, "warning", f"{stage.output} is kept, but the settings that it trained with are unknown.")
        if changes := stage.ignored_changes():
            ignored += f"{stage.output} is finished, so these changes have no effect on it: {'; '.join(changes)}.\n"
    if second.plan["start_changed"] is None:
        tell(work, "warning", f"it is unknown whether {second.output} began from {first.recommended}.")
    if ignored:
        tell(work, "warning", ignored + how_to_restart(first, second))
    return "\n".join(lines)


def disk(work: Path) -> str:
    need, free = sum(stage.plan["disk_bytes"] for stage in stages(work) if stage.trains), shutil.disk_usage(work).free
    if need > free:
        tell(work, "warning", f"the disk lacks {(need - free) / 1e9:.1f} GB: free some space, or delete "
                              f"{Stage(work, '1').output}/checkpoints once stage 2 has begun")
    elif free > DOUBTFUL_FREE_BYTES and need > 1e9:
        tell(work, "warning", f"the {free / 1e12:.0f} TB of free space are probably shared with other users: make sure that "
                              f"your volume or quota has another {need / 1e9:.0f} GB")
    return f"Both stages need another {need / 1e9:.1f} GB of disk, and {free / 1e9:.1f} GB are free."


def rehearsal_key(work: Path, *settings_and_gpus: str) -> str:
    """Identifies what this call would rehearse, and records that for `hours`. Training changes the projector's hash."""
    first = Stage(work, "1")
    weights = re.findall(r"(?:dit|decoder|vae_encoder|empty_prompt)\.safetensors: .*", text_if_any(first.start / "model.yaml"))
    variables = [os.environ.get(name) for name in ("CUDA_VISIBLE_DEVICES", "OASIS_CUSTOM_KERNELS")]
    # `judge` has found that the data is still that of the stage's list.
    videos = read_video_list(first.output)["sizes"] if (first.output / VIDEO_LIST).exists() else list_videos(first.videos)
    key = digest(settings_and_gpus, videos, sorted(weights), variables, len(os.sched_getaffinity(0)))
    (work / "rehearsal.key").write_text(key + "\n")
    return key


def rehearsal_steps(work: Path, number: str) -> int:
    """A third of the steps are timed. A rehearsal is never longer than its run."""
    plan = Stage(work, number).plan
    return int(min(plan["steps"], plan["untimed_steps"] * 3 // 2))


def start_check_failed(work: Path) -> str:
    if json.loads(text_if_any(work / "start.json") or "{}").get("finite") is False:
        tell(work, "error", "the base model's output is not finite, so it cannot be trained.")
    tell(work, "warning", "the base model could not be checked.")
    return "Continuing with the rehearsal."


def stage_hours(work: Path, stage: Stage) -> str:
    timed, steps = read_json(work / f"rehearsal{stage.number}.json")["timed"], stage.plan["steps"]
    if timed["steps"] == 0:
        return "the rehearsal was too short to time"
    seconds = timed["seconds"] / timed["steps"]
    return (f"about {steps * seconds / 3600:.2f} hours ({steps} steps of {seconds:.2f} s, without validation), "
            f"{timed['waited'] / timed['seconds']:.0%} of them waiting for data")


def hours(work: Path) -> str:
    """Lists the estimates, and what the check of the base model found."""
    lines = ["No hours are known for these settings, videos and hardware: --check measures them"]
    if read_text(work / "rehearsal.key") == text_if_any(work / "rehearsal.done"):
        lines = [f"Stage {stage.number}: {stage_hours(work, stage)}" for stage in stages(work)]
    check = json.loads(text_if_any(work / "start.json") or "{}")
    lines += [f"Base model: {text}" for text in check.get("notes", [])]
    lines += [f"Base model, WARNING: {text}" for text in check.get("warnings", [])]
    return "\n".join(f"- {line}." for line in lines)


def claim(work: Path, number: str) -> Path:
    """Records the videos in the stage's output folder, and returns that folder. A new record needs `--list-data`."""
    stage = Stage(work, number)
    if not (stage.output / VIDEO_LIST).exists():
        stage.output.mkdir(parents=True, exist_ok=True)
        part = stage.output / f"{VIDEO_LIST}.part"
        part.write_text(json.dumps({"sizes": list_videos(stage.videos), "used": stage.plan["data"]["files"]}))
        part.rename(stage.output / VIDEO_LIST)
    return stage.output


def hand_on(work: Path, number: str) -> str:
    """Returns the recommended model of a stage, unless its training failed."""
    stage = Stage(work, number)
    if stage.failure():
        tell(work, "error", f"{stage.failure()}.\n{how_to_restart(*stages(work))}")
    return stage.recommended


def final_model_key(work: Path) -> str:
    """Identifies the model to score by its model.yaml, which lists the hashes of the weights."""
    model = Stage(work, "2").recommended
    return digest(model, text_if_any(Path(model, "model.yaml")))


if __name__ == "__main__":
    questions: dict[str, Callable[..., object]] = {
        "start-of": start_of, "judge": judge, "disk": disk, "rehearsal-key": rehearsal_key, "rehearsal-steps": rehearsal_steps,
        "start-check-failed": start_check_failed, "hours": hours, "claim": claim, "hand-on": hand_on,
        "final-model-key": final_model_key, "has-changed-files": has_changed_files, "check-settings": check_settings,
        "has-begun": lambda work: "yes" if any(stage.state != "new" for stage in stages(work)) else "no",
        "is-claimed": lambda work, number: "yes" if (Stage(work, number).output / VIDEO_LIST).exists() else "no",
        "trains": lambda work, number: "yes" if Stage(work, number).trains else "no"}
    print(questions[sys.argv[2]](Path(sys.argv[1]), *sys.argv[3:]))
