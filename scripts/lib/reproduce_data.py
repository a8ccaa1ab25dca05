"""Finds the training and validation files that have changed since a stage of scripts/reproduce began."""

from __future__ import annotations

import json
import os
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


def spellings(name: str) -> tuple[str, str]:
    """The trainer escapes a name that is not UTF-8."""
    return name, unquote(name, errors="surrogateescape")


def indexed_clips(index: Path) -> list[Any]:
    return read_json(index)["clips"] if index.exists() else []


def read_video_list(output: Path) -> Any:
    """Returns the `sizes` of all files, and the names of those `used`. Releases up to 0.9.0 stored only the sizes."""
    stored = read_json(output / VIDEO_LIST)
    return stored if isinstance(stored.get("used"), list) else {"sizes": stored, "used": None}


def changed_files(output: Path, videos: Path) -> dict[str, str]:
    """Maps each file that differs from the stage's list, whether it is data or not, to what happened to it."""
    if not (output / VIDEO_LIST).exists():
        return {}
    before, now = read_video_list(output)["sizes"], list_videos(videos)
    return {name: "added" if name not in before else "changed" if name in now else "removed"
            for name in sorted(before | now) if before.get(name) != now.get(name)}


def files_used_in_older_run(output: Path, data: Any) -> set[str]:
    """Selects from a list without `used` by the indexes, whose paths may begin with an earlier place of the dataset."""
    files = {Path(name) for name in read_video_list(output)["sizes"]}
    suffixes = {Path(name).suffix for name in data["files"]}
    if not (output / "index.json").exists():  # Packed samples have no index.
        return {str(file) for file in files if file.suffix in suffixes}
    clips = [clip for clip in indexed_clips(output / "index.json")
             if all(clip[key] >= least or (key == "frames" and clip["still"]) for key, least in data["minimum"].items())]
    known, used, roots = files | {file.parent for file in files}, set(), set()
    for clip in clips:
        paths = [Path(name).parts for name in spellings(clip["path"])]
        splits = ((Path(*parts[:first]), Path(*parts[first:])) for first in range(len(paths[0]) + 1) for parts in paths)
        root, ending = next((split for split in splits if split[1] in known), (Path(), Path()))
        roots.add(root)
        used.add(ending)
    # Validation clips may lie elsewhere, so their endings prove nothing.
    used |= {Path(os.path.relpath(name, root)) for clip in indexed_clips(output / "validation.json")
             for name in spellings(clip["path"]) for root in roots}
    return {str(file) for file in files if file in used or (file.parent in used and file.suffix in suffixes)}


def changed_data(output: Path, videos: Path, data: Any) -> list[str]:
    """Describes each change. `data` comes from `oasis-train --plan --list-data`, and is None if no file has changed."""
    if data and (output / VIDEO_LIST).exists():
        before = read_video_list(output)["used"]
        names = data["files"] + (before or [])
        used = (files_used_in_older_run(output, data) if before is None else set()).union(*map(spellings, names))
        return [f"{videos / name} was {event}" for name, event in changed_files(output, videos).items() if name in used]
    if (output / VIDEO_LIST).exists() or not (output / "start").exists():
        return []
    # oasis-train began this run by itself.
    if not (output / "index.json").exists():
        return ["it trained on packed samples"]
    files = {(videos / name).resolve() for name in list_videos(videos)}
    files |= {file.parent for file in files}
    return [f"{clip['path']} is not among them" for clip in indexed_clips(output / "index.json")
            if files.isdisjoint(Path(name).resolve() for name in spellings(clip["path"]))]
