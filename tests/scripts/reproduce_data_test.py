"""Which changes of a dataset matter to `scripts/reproduce`. reproduce_again_test.py runs the trainer's part."""

import importlib
import json
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts/lib"))
stages = importlib.import_module("reproduce_stages")


class ChangedData(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name: str, value: object) -> None:
        (self.folder / name).write_text(json.dumps(value))

    def stage(self, **plan: object) -> Any:
        self.write("plan1.json", {"output": str(self.folder), "start": "base", "videos": "gone", "start_changed": False} | plan)
        return stages.Stage(self.folder, "1")

    def test_only_removed_files_that_were_used_count_also_after_a_move(self) -> None:
        used = ["caf\udce9.mkv", "frames/1.png", "photo.jpg", "val/a.mp4"]
        unused = ["a.mp4", "all.zip", "frames/Thumbs.db", "short.mp4", "small.mp4"]
        self.write("reproduce.videos.json", dict.fromkeys(used + unused, 1))
        clip = {"width": 64, "height": 64, "frames": 5, "still": False}
        kinds: dict[str, dict[str, int]] = {"caf%E9.mkv": {}, "frames": {}, "photo.jpg": {"frames": 1, "still": True},
                                            "short.mp4": {"frames": 4}, "small.mp4": {"width": 63}}
        self.write("index.json", {"clips": [{**clip, **kind, "path": f"/old/{name}"} for name, kind in kinds.items()]})
        self.write("validation.json", {"clips": [{**clip, "frames": 2, "path": "/old/val/a.mp4"}]})
        stage = self.stage(data={"files": ["b.mp4", "other/1.png"], "minimum": {"width": 64, "height": 64, "frames": 5}})
        self.assertEqual(stage.obstacle().partition(": ")[2], ", ".join(f"gone/{name} was removed" for name in used))

    def test_validation_clips_that_moved_with_the_videos_are_no_change(self) -> None:
        for validation, count in (('"/new: 1/val"', 0), ('"/new: 1/other"', 1), ("(not set)", 1)):
            keys = [{"key": "data.train", "before": "old/", "now": '"/new: 1"', "affects_weights": True},
                    {"key": "data.validation", "before": "old//val", "now": validation, "affects_weights": True}]
            self.assertEqual(len(self.stage(changed_keys=keys).ignored_changes()), count, validation)
