"""What oasis-train finds out about its start model: with --check-start, with --plan, and on resuming."""

import array
import json
import os
import re
import shutil
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from programs import ROOT, ProgramTest, settings

SMALL = ("start=base", "data.train=videos", "data.width=96", "data.height=96", "data.frames=5", "precision=fp32", "train.steps=1",
         "projector_init_samples=2", "head_map=all_global", "degradation=bicubic")
Tensors = Mapping[str, Sequence[int]]


def transposed(name: str, tensors: Tensors) -> Sequence[int]:
    values = tensors[name]
    return [value for column in range(192) for value in values[column::192]] if name.endswith("self_attn.o.weight") else values


def swapped(name: str, tensors: Tensors) -> Sequence[int]:
    return tensors[re.sub(r"^blocks\.([03])", lambda block: f"blocks.{3 - int(block[1])}", name)]


def overflowing(name: str, tensors: Tensors) -> Sequence[int]:
    return [0x7F7F] * len(tensors[name]) if name == "patch_embedding.weight" else tensors[name]


def copy_wan_mini(folder: Path, fault: Callable[[str, Tensors], Sequence[int]] = lambda name, tensors: tensors[name]) -> None:
    """`fault` returns the bf16 values of each tensor of the DiT."""
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(ROOT / "models/wan-mini", folder)
    data = bytearray((folder / "dit.safetensors").read_bytes())
    start = 8 + int.from_bytes(data[:8], "little")
    places = {name: slice(*(start + offset for offset in entry["data_offsets"]))
              for name, entry in json.loads(data[8:start]).items() if name != "__metadata__"}
    tensors = {name: array.array("H", data[place]) for name, place in places.items()}
    for name, place in places.items():
        data[place] = array.array("H", fault(name, tensors)).tobytes()
    (folder / "dit.safetensors").write_bytes(data)
    (folder / "model.yaml").write_text((folder / "model.yaml").read_text().partition("files:")[0])


class StartModel(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        copy_wan_mini(self.folder / "base")
        self.encode("videos", "-i", ROOT / "samples/train/astronaut.mp4", "-vf", "crop=256:192")

    def encode(self, folder: str, *options: str | Path) -> None:
        (self.folder / folder).mkdir()
        self.ffmpeg(*options, "-frames:v", "5", "-qp", "10", f"{folder}/a.mp4")

    def train(self, *options: str, status: int = 0) -> Any:
        self.said = self.run_program("oasis-train", "--config=mini-stage1.yaml", *settings(*SMALL), *options, "--json", status=status)
        return json.loads(self.printed or "null")

    def test_intact_weights_pass_and_nothing_is_written(self) -> None:
        before = {path: path.stat().st_mtime_ns for path in self.folder.rglob("*")}
        report = self.train("--check-start")
        self.assertEqual(report["warnings"], [])
        self.assertGreater(report["vae_psnr"], 22)
        self.assertLess(report["flow_ratio"], 0.9)
        self.assertEqual({path: path.stat().st_mtime_ns for path in self.folder.rglob("*")}, before)

    def test_wrong_weights_warn_and_only_non_finite_output_fails(self) -> None:
        for fault, text, status in ((transposed, "DiT", 0), (swapped, "DiT", 0), (overflowing, "not finite", 1)):
            copy_wan_mini(self.folder / "base", fault)
            (warning,) = self.train("--check-start", status=status)["warnings"]
            self.assertIn(text, warning)
        self.run_program("oasis-convert", "init", "--size=nano", "--vae", "random")
        self.train("--check-start", "--set=start=random", "--set=data.frames=1", "--set=loss.warp=off")
        self.assertIn("warning: the VAE's round trip", self.said)

    def test_a_figure_without_meaning_is_left_out(self) -> None:
        self.encode("flat", "-f", "lavfi", "-i", "color=black:size=96x96")
        self.encode("noise", "-f", "lavfi", "-i", "color=gray:size=96x96,noise=alls=100:allf=t")
        for key in ("data.train=flat", "data.train=noise", "start=oasis-mini"):
            report = self.train("--check-start", "--set", key)
            self.assertEqual((report["flow_ratio"], report["warnings"]), (None, []))
            self.assertIn("meaning", report["notes"][-1])

    def test_other_weights_are_noticed_but_a_new_fit_is_no_change(self) -> None:
        self.train()
        self.assertNotIn("reusing", self.said)
        self.train("--out=second")
        self.assertRegex(self.said, "warning: base: reusing the projector.*--ridge 2")
        self.assertIn("reusing the projector", (self.folder / "second/report.html").read_text())
        self.train("--out=trial", "--no-advice")
        self.assertNotIn("reusing", self.said)
        self.train("--ridge=3")
        self.assertIs(self.train("--plan")["start_changed"], False)
        copy_wan_mini(self.folder / "other", swapped)
        (self.folder / "other/dit.safetensors").replace(self.folder / "base/dit.safetensors")
        self.assertEqual(self.train("--resume", "--set=train.steps=2")["step"], 2)
        self.assertIn("warning: start: base now has other weights", self.said)
        shutil.rmtree(self.folder / "base")
        self.assertIsNone(self.train("--plan")["start_changed"])

    def test_the_record_has_the_settings_that_trained_also_with_names_that_are_not_utf_8(self) -> None:
        name = os.fsdecode(b"caf\xe9 clips.txt")
        (self.folder / name).write_text("videos/a.mp4\n")
        options: tuple[str, ...] = (f"--set=data.train={name}", f"--out={name}.run")
        self.train(*options)
        options += ("--set=optimizer.lr=0.5",)
        self.train(*options, "--resume")  # This trains no step.
        shutil.rmtree(self.folder / f"{name}.run/checkpoints")
        plan = self.train(*options, "--plan")
        self.assertEqual((plan["state"], bytes(plan["videos_bytes"])), ("finished", os.fsencode(name)))
        self.assertEqual(plan["changed_keys"], [{"key": "optimizer.lr", "before": "0.001", "now": "0.5", "affects_weights": True}])

    def test_a_plan_refuses_a_batch_that_the_processes_cannot_share(self) -> None:
        self.train("--plan", "--processes=3", status=2)
        self.assertIn("batch.global 2 is not a multiple of 3", self.said)
