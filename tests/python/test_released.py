"""Runs that a release's Python package began still resume, and its results open (tests/compat/README.md)."""

import csv
import json
import shutil
import sys
from pathlib import Path

import pytest

from support import ffmpeg, restore_release, run, shell

ON_CPU = "--device cpu --threads 1"


def copy_release(commit: str) -> Path:
    """Copies a release's unfinished work into the working directory, and returns the folder of its scripts."""
    release = restore_release(commit)
    shutil.copytree(release / "unfinished", ".", dirs_exist_ok=True)
    return release


def logged_values(log: str, prefix: str) -> dict[tuple[str, str], float]:
    rows = csv.DictReader(Path(log).read_text().splitlines())
    return {(row["step"], row["name"]): float(row["value"]) for row in rows if row["name"].startswith(prefix)}


def test_a_critic_resumes_with_its_buffer() -> None:
    release = copy_release("7107f31b")
    run(sys.executable, release / "critic.py", "--config", "critic.yaml", "--resume", *ON_CPU.split())
    assert logged_values("critic/log.csv", "loss") == pytest.approx(logged_values("critic.csv", "loss"), rel=1e-4)


def test_a_run_resumes_with_its_adapter_dataset_metric_and_script() -> None:
    release = copy_release("ca552086")
    stored_script = Path("scored/script.py").read_text()
    Path("edited.py").write_text((release / "method.py").read_text() + "# edited\n")
    said = shell(f"'{sys.executable}' edited.py train --config scored.yaml --resume {ON_CPU}")
    assert "changed since step 2: train.steps: 2 -> 4\n" in said
    assert "evaluation/set/mae went from 53.1667 to " in said
    assert "it is unknown whether the metric of set/mae has changed" in said
    assert not list(Path("scored").glob("best-before-*"))
    assert Path("scored/script-before-2.py").read_text() == stored_script
    # The scores are those of the EMA, so the last ones also check its warm-up.
    for name in ("loss", "evaluation/"):
        assert logged_values("scored/log.csv", name) == pytest.approx(logged_values("scored.csv", name), rel=1e-4)


def test_a_model_with_a_python_adapter_gives_its_frames() -> None:
    release = copy_release("ca552086")
    options = "--model scored/model --precision fp32 --dataset set --output now --metrics psnr"
    run(sys.executable, release / "method.py", "eval", *options.split(), *ON_CPU.split())
    now, then = (
        ffmpeg("-i", f"{folder}/set/bars.mkv", "-pix_fmt", "rgb24", "-f", "rawvideo", "-")
        for folder in ("now", "scored/evaluation")
    )
    assert max(abs(a - b) for a, b in zip(now, then, strict=True)) <= 1


def test_the_scores_of_a_registered_metric_are_compared_without_its_script() -> None:
    copy_release("ca552086")
    methods = json.loads(run("oasis-eval", "--compare", "scored", "--metrics", "mae", "--json"))["methods"]
    assert {method["method"]: method["means"]["mae"] for method in methods} == {"scored": 46.6692, "bicubic": 16.6234}


def test_a_result_keeps_its_protocol_its_frames_and_the_identity_of_its_clips() -> None:
    copy_release("ca552086")
    compare = f"oasis-eval --compare evaluated again=evaluated/set --metrics psnr {ON_CPU} --reference"
    stored, again = json.loads(run(*compare.split(), "set/HR", "--json"))["methods"]
    assert again["means"]["psnr_rgb"] == pytest.approx(stored["means"]["psnr_rgb"], abs=1e-4)

    Path("other").mkdir()
    ffmpeg("-i", "set/HR/bars.mkv", "-vf", "hflip", "-c:v", "ffv1", "other/bars.mkv")
    assert "ground truth" in shell(f"{compare} other", status=2)
