"""Scripts that call `ov.main`: the example of a whole method, and those of the manual."""

import csv
import shlex
import shutil
import sys
from pathlib import Path

import pytest
import torch

from small_run import EXAMPLES, logged, run_script, write_test_set
from support import execute, make_clip, manual_block, read_safetensors, run

pytestmark = pytest.mark.usefixtures("training_inputs")


def paper(line: str, status: int = 0) -> str:
    """Runs paper.py, and returns its messages."""
    done = execute(sys.executable, "-s", "paper.py", *shlex.split(line), "--device=cpu", capture_output=True, text=True)
    assert done.returncode == status, done.stderr
    return str(done.stderr)


def test_the_example_goes_from_training_to_the_table() -> None:
    script = Path(shutil.copy(EXAMPLES / "paper.py", "paper.py"))
    write_test_set()
    paper("train --config config.yaml --set train.steps=4 --set custom.size=64 --set adapter.name=mixer")
    assert read_safetensors(Path("run/model/adapter.safetensors"))["up.0"].any()
    assert logged("loss/edges")[4] > 0
    assert logged("loss/features")[4] > 0
    paper("train --config config.yaml --set train.steps=1 --set custom.size=64 --out baseline")
    assert logged("loss/features", "baseline") == {1: 0}
    paper("route --model run/model --videos clip.mkv --frames 5 --crop 64x64 --out routing")
    assert Path("routing/head_map.yaml").exists()

    scoring = "eval --model run/model --dataset set --metrics psnr,flicker --output ours"
    paper(scoring)
    (clip,) = Path("ours").rglob("*.mkv")
    made_at = clip.stat().st_mtime_ns
    paper(scoring)
    assert clip.stat().st_mtime_ns == made_at
    script.write_text(script.read_text().replace("return tokens + ", "return tokens + 100 * "))
    assert "after_block differs" in paper(scoring, status=2)
    paper(f"{scoring} --allow-edited-adapter")
    assert clip.stat().st_mtime_ns != made_at

    paper("eval --model bicubic --dataset set --metrics psnr,flicker --output bicubic")
    run("oasis-eval", "--compare", "bicubic", "ours", "--table", "table.csv")
    with open("table.csv", encoding="utf-8") as table:
        assert any("flicker" in cell for row in csv.reader(table) for cell in row)

    script.write_text(script.read_text().replace("self.down[block]", "self.down[99]"))
    assert "\nIndexError: index 99" in paper("infer set/LQ/a.mkv out.mkv --model run/model", status=1)


def test_the_parts_in_the_manual_train_together() -> None:
    parts = (manual_block("python-training.md", text) for text in ("class Bottleneck", "def mae", "class Clips"))
    Path("train.py").write_text("\n".join(["import random, torch, oasis_vsr as ov; from pathlib import Path", *parts]))
    torch.save(make_clip(8, 64, 64), "clip.pt")
    settings = "data.train=", "custom.folder=.", "adapter.name=bottleneck", write_test_set(), "evaluation.metrics=[mae]"
    done = run_script("train.py", *(f"--set={setting}" for setting in settings))
    assert done.returncode == 0, done.stderr
    assert logged("evaluation/set/mae")[2] > 0


def test_the_projector_in_the_manual_trains_and_upscales() -> None:
    Path("paper.py").write_text(manual_block("changing-the-recipe.md", "class ConvProjector"))
    paper("--config config.yaml --set adapter.name=conv_projector")
    assert read_safetensors(Path("run/model/adapter.safetensors"))["out"].any()
    paper("infer clip.mkv out.mkv --model run/model --frames 0:5")
    assert Path("out.mkv").exists()


def test_the_readme_trains_with_a_loss_and_writes_its_table() -> None:
    write_test_set()
    small = '"train.steps": 1, "data": {"train": "clip.mkv", "frames": 5, "width": 64, "height": 64}'
    code = manual_block("../README.md", "ov.train").replace('"train.steps": 40', small).replace("samples/test", "set")
    exec(code, {})
    assert logged("loss/spectrum", "runs/ours-2")[1] > 0
    run("bash", "-c", manual_block("../README.md", "--compare"))
    header = Path("table.md").read_text(encoding="utf-8").splitlines()[0]
    assert header in (EXAMPLES / "../../README.md").read_text(encoding="utf-8")
