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

    def test_validation_clips_elsewhere_make_no_file_of_an_older_list_count(self) -> None:
        self.write("reproduce.videos.json", dict.fromkeys(("a.mp4", "b.mp4", "broken.mp4"), 1))
        self.write("index.json", {"clips": [{"path": "videos/a.mp4"}]})
        self.write("validation.json", {"clips": [{"path": "held-out/b.mp4"}, {"path": "held-out/c.mp4"}]})
        stage = self.stage(data={"files": ["other.mp4"], "minimum": {}})
        self.assertEqual(stage.obstacle().partition(": ")[2], "gone/a.mp4 was removed")

    def test_a_stored_list_of_used_files_needs_no_index(self) -> None:
        sizes = dict.fromkeys(("broken.mp4", "caf\udce9.mkv", "used"), 1)
        self.write("reproduce.videos.json", {"sizes": sizes, "used": ["../held-out/broken.mp4", "caf%E9.mkv"]})
        stage = self.stage(data={"files": ["other.mp4"]})
        self.assertEqual(stage.obstacle().partition(": ")[2], "gone/caf\udce9.mkv was removed")

    def test_data_that_has_moved_or_was_copied_is_no_change(self) -> None:
        for moved, count in ((True, 0), (None, 0), (False, 1)):
            keys = [{"key": "data.validation", "before": "old/val", "now": "new/val", "affects_weights": True, "moved": moved}]
            self.assertEqual(len(self.stage(changed_keys=keys).ignored_changes()), count, moved)
