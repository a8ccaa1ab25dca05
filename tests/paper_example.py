"""Builds a shortened copy of examples/paper against an installation, and compares it with oasis-train.

    paper_example.py CMAKE PREFIX WORK_FOLDER
"""

from __future__ import annotations

import array
import json
import math
import random
import re
import shutil
import struct
import subprocess
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
CMAKE, PREFIX, WORK = sys.argv[1], Path(sys.argv[2]), Path(sys.argv[3])
BASE, VIDEOS = PREFIX / "share/oasis/models/wan-mini", ROOT / "samples/train"
SHORTER = {"kSteps": "{1, 1}", "kWidth": "64", "kHeight": "64", "kClips": "4"}
# The example's settings, as far as they differ from mini-stage1.yaml.
SAME_SETTINGS = [f"start={BASE}", f"data.train={VIDEOS}", "train.steps=1", "data.width=64", "data.height=64",
                 "projector_init_samples=4", "precision=fp32", "train.clean_fraction=0", "loss.gradient=off"]
ROUNDING = 2e-5  # relative


def run(*command: str | Path, status: int = 0) -> str:
    finished = subprocess.run(command, cwd=WORK, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    assert finished.returncode == status, f"{command}: {finished.returncode}\n{finished.stdout}"
    return finished.stdout


def example_losses(out: str, *files: str) -> list[float]:
    """Returns the first loss of each stage."""
    said = run(WORK / "build/paper", BASE, VIDEOS, out, *files)
    return [float(loss) for loss in re.findall(r"step 1: loss (\S+)", said)]


def trainer_loss(out: str, *settings: str) -> float:
    options = [word for each in (*SAME_SETTINGS, *settings) for word in ("--set", each)]
    run(PREFIX / "bin/oasis-train", "--config", "mini-stage1.yaml", "--out", out, "--device", "cpu", *options,
        "--json", f"{out}.json")
    return float(json.loads((WORK / f"{out}.json").read_text())["loss"])


def write_random_weights(name: str, tensors: dict[str, tuple[list[int], float, float]]) -> None:
    """Writes a safetensors file of uniform noise. Each tensor is given by its shape, amplitude and mean."""
    header, data = {}, bytearray()
    for key, (shape, amplitude, mean) in tensors.items():
        count = math.prod(shape)
        block = array.array("f", (mean + amplitude * random.uniform(-1, 1) for _ in range(min(count, 10007))))
        header[key] = {"dtype": "F32", "shape": shape, "data_offsets": [len(data), len(data) + 4 * count]}
        data += (block * (count // len(block) + 1))[:count].tobytes()
    text = json.dumps(header).encode()
    text += b" " * (-len(text) % 8)
    (WORK / name).write_bytes(struct.pack("<Q", len(text)) + text + data)


def tensors_of_fixture(name: str) -> dict[str, tuple[list[int], float, float]]:
    """Returns the shapes, amplitudes and means of the weights that a golden fixture describes."""
    data = (ROOT / f"tests/golden/{name}.safetensors").read_bytes()
    header = json.loads(data[8:8 + struct.unpack("<Q", data[:8])[0]])
    tensors = json.loads(header["__metadata__"]["config"])["formula"]["tensors"]
    return {key.removeprefix("weights."): value for key, value in tensors.items()}


class PaperExample(unittest.TestCase):
    loss: float
    second_loss: float
    same_loss: float
    head_map = "head_map=offline/model/head_map.yaml"  # the trainer would route on other crops

    @classmethod
    def setUpClass(cls) -> None:
        shutil.rmtree(WORK, ignore_errors=True)
        source = Path(shutil.copytree(ROOT / "examples/paper", WORK / "source")) / "main.cpp"
        text = source.read_text()
        for name, value in SHORTER.items():
            text, count = re.subn(rf"^(constexpr .* {name} = )[^;]+;", rf"\g<1>{value};", text, flags=re.MULTILINE)
            assert count == 1, name
        source.write_text(text)
        run(CMAKE, "-S", "source", "-B", "build", f"-DCMAKE_PREFIX_PATH={PREFIX}")
        run(CMAKE, "--build", "build")
        cls.loss, cls.second_loss = example_losses("offline")
        cls.same_loss = trainer_loss("same", cls.head_map)

    def test_it_is_short(self) -> None:
        self.assertLessEqual(len((ROOT / "examples/paper/main.cpp").read_text().splitlines()), 200)

    def test_the_first_loss_is_the_trainers(self) -> None:
        self.assertAlmostEqual(self.loss / self.same_loss, 1, delta=ROUNDING)

    def test_training_lowers_the_loss(self) -> None:
        # Stage 2's first loss, with the trained model and with the start that the same fit gives.
        untrained = trainer_loss("start2", self.head_map, "stage=2", "degradation=stage2", "start=same/start")
        self.assertLess(self.second_loss, 0.99 * untrained)

    def test_a_wrong_timestep_gives_another_loss(self) -> None:
        wrong = trainer_loss("wrong", self.head_map, "timestep=789", "sigma=0.799")
        self.assertNotAlmostEqual(self.loss / wrong, 1, delta=10 * ROUNDING)

    def test_the_first_loss_with_lpips_and_raft_is_the_trainers(self) -> None:
        random.seed(1)
        files = vgg, linear, raft = "vgg.safetensors", "linear.safetensors", "raft.safetensors"
        write_random_weights(vgg, tensors_of_fixture("lpips/vgg_signed_range"))
        write_random_weights(linear, {f"lin{stage}.model.1.weight": ([1, channels, 1, 1], 0.1, 0.1)
                                      for stage, channels in enumerate((64, 128, 256, 512, 512))})
        write_random_weights(raft, tensors_of_fixture("raft/small_full_width_princeton_keys"))
        expected = trainer_loss("all", self.head_map, "loss.lpips=vgg", f"loss.lpips_trunk={vgg}",
                                f"loss.lpips_linear={linear}", "loss.flow=raft", f"loss.raft={raft}")
        self.assertAlmostEqual(example_losses("with_files", *files)[0] / expected, 1, delta=ROUNDING)

    def test_the_result_is_routed_and_runs(self) -> None:
        layers = (WORK / "offline/model/head_map.yaml").read_text().partition("\nlayers:")[2]
        self.assertEqual(re.sub("#.*", "", layers).count("global"), math.ceil(0.4 * 24))
        said = run(PREFIX / "bin/oasis-infer", ROOT / "samples/test/lq/dogs.mp4", "out.mkv", "--model", "offline/model",
                   "--frames", "0:1", "--device", "cpu")
        self.assertNotIn("untrained", said)

    def test_an_existing_model_is_refused_before_training(self) -> None:
        said = run(WORK / "build/paper", BASE, VIDEOS, "offline", status=1)
        self.assertIn("offline/model exists", said)
        self.assertNotIn("loss", said)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
