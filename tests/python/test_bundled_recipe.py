"""The script that made oasis-small-v3 still runs. It is tested here because it needs Python packages."""

import os
import shutil
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUNDLED = ROOT / "models/oasis-small-v3"


def test_a_few_steps_give_a_model_like_the_bundled_one(tmp_path: Path) -> None:
    (tmp_path / "footage").mkdir()
    shutil.copy(ROOT / "samples/test/hq/dogs.mp4", tmp_path / "footage")
    train = shutil.which("oasis-train")
    assert train is not None
    environment = os.environ | {"SAMPLES": "8", "OASIS_BIN_DIR": str(Path(train).parent)}
    command = [str(BUNDLED / "train"), "footage", "--set", "train.steps=2", "--threads", "1"]
    subprocess.run(command, cwd=tmp_path, env=environment, check=True)

    made = tmp_path / "runs/oasis-small-v3"
    for name in ("head_map.yaml", "model.yaml"):
        ours, bundled = ((folder / name).read_text().partition("files:")[0] for folder in (made, BUNDLED))
        assert ours.replace('origin: {step: 2, inherited_name: ""}\n', "") == bundled
    assert {file.name for file in made.glob("*.safetensors")} == {file.name for file in BUNDLED.glob("*.safetensors")}
    start = ROOT / "models/oasis-small-v2"
    assert (made / "decoder.safetensors").read_bytes() != (start / "decoder.safetensors").read_bytes()
