"""Runs the examples in every program's `--help` on miniature inputs: `run_help_examples.py BIN_FOLDER [PROGRAM...]`.

Each program gets a fresh folder, in which its examples run in order. Of an example that cannot run offline on a CPU,
only the names of the options are checked.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import miniatures
from manual import ROOT
from programs import Programs

# An example is indented by two spaces. A backslash continues it, and a wider gap starts its description.
EXAMPLE = re.compile(r"^  ((?:oasis-[a-z]+|cp)\b.*?)(?:   .*)?$", re.MULTILINE)

NOT_RUN = {
    r"^oasis-models get |realesr-animevideov3": "downloads",
    r"--device cuda|--gpus ": "needs a GPU",
    r"^oasis-train --config stage1.yaml": "needs the published weights of the losses",
    r"--metrics dover": "needs the published weights of the metric",
    r"^oasis-convert (wan|decoder|realesrgan|flashvsr|clip) ": "converts published files",
}

# The inputs that the examples name, as copies of the manual's miniatures.
COPIES = {
    "oasis-infer": {"in.mkv": "scenes.mkv"},
    "oasis-route": {"HQ-VSR": "videos", "phone": "videos"},
    "oasis-bench": {"clip.mp4": "original.mp4"},
    "oasis-convert": {"runs/seed1": "runs/stage2", "runs/seed2": "runs/stage2"},
    "oasis-eval": {"out.mp4": "original.mp4", "up.mp4": "original.mp4", "gt.mp4": "original.mp4",
                   "upscaled": "hq", "originals": "hq", "small": "lq"},
}

# Commands that make the other inputs.
PREPARATIONS = {
    "oasis-infer": "ffmpeg -v error -f lavfi -i testsrc2=size=32x24:rate=0.2:duration=90 -c:v ffv1 video.mkv",
    "oasis-route": "cp videos/a.mp4 videos/b.mp4 && ls videos/* >clips.txt",
    "oasis-convert": "oasis-convert export --to diffusers --model wan-mini --out fine-tuned && "
                     "oasis-train --config mini-stage1.yaml --set data.train=videos --set lora.rank=1",
    "oasis-eval": "for name in a b c; do oasis-eval hq hq --metrics psnr --json $name.json; done",
}


# Options that make a benchmark small.
SMALL_BENCHMARKS = {
    "oasis-bench model": " --width 16 --height 16 --frames 5 --repeat 1",
    "oasis-bench attention": " --heads 1 --head-dim 8 --repeat 1",
    "oasis-bench degrade": " --width 64 --height 64 --frames 5 --draws 4",
}


def examples_of(program: Path) -> list[str]:
    text = subprocess.check_output([program, "--help"], text=True)  # not forked, so each program also starts normally
    return EXAMPLE.findall(re.sub(r" *\\\n *", " ", text))


def unknown_options(example: str, programs: Programs, folder: Path) -> set[str]:
    command = re.findall(r"^\S+(?: [a-z][a-z-]*(?= ))?", example)[0]
    text = programs.run(f"{command} --help", folder)
    text.check_returncode()
    described = re.findall(r"^ +(?:-[a-zA-Z],|[A-Z]+,)?(--[a-z][a-z0-9-]*)", text.stdout, re.MULTILINE)
    return set(re.findall(r" (--[a-z][a-z0-9-]*)", example)) - set(described)


def make_folder(program: str, scratch: Path) -> Path:
    folder = scratch / program
    shutil.copytree(scratch / "inputs", folder)
    shutil.copytree(ROOT / "models/wan-mini", folder / "models/oasis-wan-1.3b")
    for name, source in COPIES.get(program, {}).items():
        copy = shutil.copytree if (folder / source).is_dir() else shutil.copy
        copy(folder / source, folder / name)
    return folder


def check_program(program: Path, programs: Programs, scratch: Path) -> list[str]:
    """Returns the failures."""
    examples = examples_of(program)
    failures = [] if examples else [f"{program.name} --help has no examples"]
    folder = make_folder(program.name, scratch)
    for example in [PREPARATIONS.get(program.name, "true"), *examples]:
        if reason := next((why for pattern, why in NOT_RUN.items() if re.search(pattern, example)), None):
            print(f"not run: {example}: {reason}")
            failures += [f"{example}: {option} is not in --help" for option in unknown_options(example, programs, folder)]
            continue
        print(f"running: {example}", flush=True)
        result = programs.run(example + SMALL_BENCHMARKS.get(" ".join(example.split()[:2]), ""), folder)
        if result.returncode != 0:
            failures.append(f"{example}: exit code {result.returncode}\n{result.stdout}")
    return failures


def main(built: Path, names: list[str]) -> int:
    chosen = [built / name for name in names] or sorted(set(built.glob("oasis-*")) - {built / "oasis-infer-like"})
    with tempfile.TemporaryDirectory(prefix="oasis-help-") as name:
        programs = Programs(built, Path(name) / "bin")
        scratch = Path(name)
        miniatures.make_inputs(scratch / "inputs")
        failures = [failure for program in chosen for failure in check_program(program, programs, scratch)]
    for failure in failures:
        print(f"FAILED {failure}")
    return 1 if failures or not chosen else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve(), sys.argv[2:]))
