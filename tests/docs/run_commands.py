"""Runs the manual's `sh` blocks on miniature inputs: `run_commands.py BIN_FOLDER [PAGE...]`.

Each page gets a fresh folder, in which its blocks run in order. A block after
`<!-- not run: REASON -->` is listed and counted instead. A `yaml` block whose first line is
`# NAME.yaml` is saved under that name.
"""

from __future__ import annotations

import csv
import math
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

import miniatures
from manual import Page, pages
from programs import Programs

OTHER_LANGUAGES = {"cmake", "cpp", "json", "python", "text", "yaml"}  # tests/python runs the Python blocks


def dvd_is_1080p(folder: Path) -> bool:
    probe = "ffprobe -v error -show_entries stream=codec_type,width,height -of csv=p=0 dvd.mkv"
    streams = subprocess.check_output(probe.split(), cwd=folder, text=True)
    return "video,1920,1080" in streams and "audio" in streams


def resumed_with_new_learning_rate(folder: Path) -> bool:
    with open(folder / "runs/mini-stage2/log.csv", encoding="utf-8") as log:
        rates = [float(value) for _, name, value in csv.reader(log) if name == "rate"]
    expected = [0, 3e-4 * 1 / 20, 1e-4 * 2 / 20]  # the first steps of a warm-up of 20
    close = [math.isclose(a, b, rel_tol=1e-4) for a, b in zip(rates, expected)]
    return close == [True] * len(expected)


# Checks of the results that a page promises, in addition to exit code 0.
OUTCOMES: dict[str, Callable[[Path], bool]] = {
    "docs/inference.md": dvd_is_1080p,
    "docs/runs.md": resumed_with_new_learning_rate,
}


def run_page(page: Page, programs: Programs, scratch: Path) -> str | None:
    """Returns the first failure, if any."""
    folder = scratch / page.name.replace("/", "-")
    files: dict[str, str] = {}
    for block in page.blocks:
        if block.file_name:
            files[block.file_name] = block.code
        if block.language in OTHER_LANGUAGES or block.not_run:
            continue
        if block.language != "sh":
            return f"{page.name}:{block.line}: tag it sh, or one of {sorted(OTHER_LANGUAGES)}"
        if not folder.exists():
            shutil.copytree(scratch / "inputs", folder)
        while files:
            name, text = files.popitem()
            (folder / name).write_text(text, encoding="utf-8")
        print(f"running: {page.name}:{block.line}", flush=True)
        result = programs.run(block.code, folder)
        if result.returncode != 0:
            return f"{page.name}:{block.line}: exit code {result.returncode}\n{result.stdout}"
    outcome = OUTCOMES.get(page.name)
    if outcome and not outcome(folder):
        return f"{page.name}: the commands ran, but {outcome.__name__} is false"
    return None


def main(built: Path, names: list[str]) -> int:
    chosen = [page for page in pages() if not names or page.name in names]
    blocks = [(page, block) for page in chosen for block in page.blocks if block.language == "sh"]
    skipped = [(page, block) for page, block in blocks if block.not_run]
    for page, block in skipped:
        print(f"not run: {page.name}:{block.line}: {block.not_run}")
    with tempfile.TemporaryDirectory(prefix="oasis-docs-") as name:
        programs = Programs(built, Path(name) / "bin")
        scratch = Path(name)
        miniatures.make_inputs(scratch / "inputs")
        failures = 0
        for page in chosen:
            if failure := run_page(page, programs, scratch):
                print(f"FAILED {failure}", flush=True)
                failures += 1
    runnable = len(blocks) - len(skipped)
    print(f"{runnable} runnable blocks, {len(skipped)} not run, {failures} pages failed")
    return 1 if failures or runnable == 0 else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve(), sys.argv[2:]))
