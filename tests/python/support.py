"""Clips, files and programs for the tests."""

import functools
import importlib
import json
import os
import shlex
import subprocess
import sys
from pathlib import Path
from typing import Any

import torch
from torch import Tensor

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/support"))
forked = importlib.import_module("forked")


def execute(*command: object, **options: Any) -> subprocess.CompletedProcess[Any]:
    """Like `subprocess.run`. In a build, our programs and FFmpeg are forked, which saves loading them."""
    words, build = [str(word) for word in command], os.environ.get("OASIS_TEST_BUILD")
    start: Any = subprocess.run
    if build is not None and words[0].startswith(("oasis-", "ffmpeg")):
        start = functools.partial(forked.run, Path(build))
    result: subprocess.CompletedProcess[Any] = start(words, timeout=600, **options)
    return result


def run(*command: object) -> str:
    result: subprocess.CompletedProcess[str] = execute(*command, capture_output=True, text=True)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def shell(line: str, status: int = 0) -> str:
    """Runs a command line that must end with `status`, and returns its standard output and standard error."""
    result = execute(*shlex.split(line), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert result.returncode == status, result.stdout
    return str(result.stdout)


def restore_release(commit: str) -> Path:
    """Restores the files of earlier releases in the working directory, and returns the folder of one."""
    run(sys.executable, "-B", ROOT / "tests/compat/store.py", "restore", "releases")
    return Path("releases", commit).resolve()


def write_program(path: Path, script: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{script}\n")
    path.chmod(0o755)
    return path


def ffmpeg(*arguments: object, data: bytes = b"") -> bytes:
    return bytes(execute("ffmpeg", "-v", "error", *arguments, input=data, stdout=subprocess.PIPE, check=True).stdout)


def read_clip(*source: object, height: int, width: int) -> Tensor:
    data = ffmpeg(*source, "-f", "rawvideo", "-pix_fmt", "rgb24", "-")
    return torch.frombuffer(bytearray(data), dtype=torch.uint8).view(-1, height, width, 3).permute(0, 3, 1, 2)


def make_clip(frames: int, height: int, width: int) -> Tensor:
    """A moving test pattern, uint8."""
    pattern = f"testsrc2=size={width}x{height}:rate=25"
    return read_clip("-f", "lavfi", "-i", pattern, "-frames:v", frames, height=height, width=width)


def write_clip(path: Path, clip: Tensor) -> Path:
    """Writes the clip as lossless RGB video."""
    raw = ["-f", "rawvideo", "-pix_fmt", "rgb24", "-s", f"{clip.size(3)}x{clip.size(2)}", "-i", "-"]
    ffmpeg(*raw, "-c:v", "ffv1", "-pix_fmt", "bgr0", path, data=clip.permute(0, 2, 3, 1).numpy().tobytes())
    return path


def read_safetensors(path: Path) -> dict[str, Tensor]:
    data = path.read_bytes()
    start = 8 + int.from_bytes(data[:8], "little")
    header = json.loads(data[8:start])
    header.pop("__metadata__", None)
    dtypes = {"F32": torch.float32, "BF16": torch.bfloat16, "I64": torch.int64, "U8": torch.uint8}
    return {
        name: torch.frombuffer(
            bytearray(data[start + entry["data_offsets"][0] : start + entry["data_offsets"][1]]),
            dtype=dtypes[entry["dtype"]],
        ).view(entry["shape"])
        for name, entry in header.items()
    }


def manual_block(page: str, text: str) -> str:
    """Returns the first code block of a page in docs/ that contains `text`."""
    return next(str(block.code) for block in manual_blocks(page) if text in block.code)


def manual_blocks(page: str) -> list[Any]:
    """Returns the code blocks of a page in docs/."""
    sys.path.append(str(ROOT / "tests/docs"))
    from manual import Page

    return Page(ROOT / "docs" / page).blocks


def run_examples(*, with_diffusers: bool) -> dict[str, object]:
    """Runs the blocks of docs/python.md in the working directory, and returns their variables."""
    (Path.cwd() / "runs/stage2").mkdir(parents=True)
    (Path.cwd() / "runs/stage2/model").symlink_to(ROOT / "models/oasis-tiny")
    variables: dict[str, object] = {}
    for block in manual_blocks("python.md"):
        if block.not_run and not (with_diffusers and "diffusers" in block.not_run):
            continue
        if block.language == "python":
            exec(compile("\n" * block.line + block.code, "docs/python.md", "exec"), variables)
        elif block.language == "sh":
            run("bash", "-ec", block.code)
    return variables
