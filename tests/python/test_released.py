"""Runs that a release's Python package began still resume, and its results open (tests/compat/README.md)."""

import csv
import json
import runpy
import shutil
import sys
from pathlib import Path
from typing import Any

import pytest

import oasis_vsr as ov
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


def register_method(release: Path) -> dict[str, Any]:
    """Registers the adapter and the metric of ca552086's script in this process, and returns its variables."""
    return runpy.run_path(str(release / "../ca552086/method.py"))


def test_a_run_recognises_its_adapter_and_metric_and_resumes(capfd: pytest.CaptureFixture[str]) -> None:
    method = register_method(copy_release("18e84db0"))
    ov.train("scored.yaml", device="cpu", dataset=method["Ramps"], resume=True)
    said = capfd.readouterr().err
    assert "the metric of" not in said
    assert "the code of the adapter" not in said
    for name in ("loss", "evaluation/"):
        assert logged_values("scored/log.csv", name) == pytest.approx(logged_values("scored.csv", name), rel=1e-4)


def test_a_stored_summary_shows_an_edit_of_the_adapter() -> None:
    method = register_method(copy_release("18e84db0"))
    ov.load("scored/model")
    ov.register_adapter("shift", lambda settings, dit: method["Shift"]({"gain": -settings["gain"]}, dit))
    for folder in ("scored/model", "scored/checkpoints/step-00000002"):
        with pytest.raises(ValueError, match="after_block differs"):
            ov.load(folder)


def test_stored_costs_and_times_are_compared() -> None:
    copy_release("18e84db0")
    (clip,) = json.loads(Path("scored/evaluation/set.json").read_text())["clips"]
    (costs,) = json.loads(run("oasis-eval", "--compare", "scored", "--cost", "--json"))["costs"]
    assert costs["million_parameters"] == pytest.approx(0.0123)
    assert costs["tera_macs"] == pytest.approx(0.0291615552)
    assert costs["seconds_per_frame"] == pytest.approx(clip["timing"]["seconds"] / 2)


def test_a_pack_holds_out_a_renamed_clip_by_its_content() -> None:
    copy_release("18e84db0")
    said = shell(f"oasis-train --config packed.yaml --set data.validation=held {ON_CPU}")
    assert "packed/first.y4m (as held/second.y4m)" in said
    assert "packed/second.y4m" not in said
