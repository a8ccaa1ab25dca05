"""What oasis-train says about its result, for a few steps on small crops."""

import json
import signal
import subprocess

from programs import PROGRAMS, ProgramTest, settings

SMALL = ("data.train=videos", "data.validation=held", "data.width=64", "data.height=64", "data.frames=5", "data.threads=1",
         "train.validation_frames=5", "train.steps=2", "batch.global=1", "batch.micro=1", "optimizer.warmup=0",
         "precision=fp32", "degradation=bicubic")
FLAT = "color=0x96c8f0:size=64x64"


def arguments(config: str, output: str, *keys: str) -> list[str]:
    return ["--config", config, "--out", output, "--threads", "1", "--json", f"{output}.json", "--resume", "auto",
            *settings(*SMALL, *keys)]


class Advice(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.make_clip("videos/a.mkv", "testsrc2=size=64x64")
        self.make_clip("held/b.mkv", "testsrc=size=64x64")

    def train(self, config: str, output: str, *keys: str) -> str:
        return self.run_program("oasis-train", *arguments(config, output, *keys))

    def values(self, output: str, name: str = "validation/psnr_y") -> list[float]:
        return [value for _, value in self.logged(output, name)]

    def comparison(self, output: str) -> dict[str, object]:
        return json.loads((self.folder / f"{output}.json").read_text())["comparison"]

    def test_step_0_has_the_encoder_heads_timestep_and_ema_of_the_start(self) -> None:
        self.train("mini-stage1.yaml", "first", "start=oasis-mini", "encodes_lq=true", "head_map=all_global", "optimizer.ema=0.9")
        self.train("mini-stage1.yaml", "second", "start=first/model", "projector_init=replace_encoder", "projector_init_samples=2",
                   "head_map=all_intra", "timestep=300")
        start = self.values("first")[-1]
        self.assertAlmostEqual(self.values("second")[0], start, delta=0.01)  # the saved weights are rounded to bf16
        self.assertAlmostEqual(float(str(self.comparison("second")["start"])), start, delta=0.01)

    def test_a_flat_clip_changes_neither_psnr_nor_sharpness(self) -> None:
        self.train("finetune.yaml", "without")
        self.make_clip("held/slide.mkv", FLAT)
        self.train("finetune.yaml", "with")
        for name in ("validation/psnr_y", "validation/sharpness"):
            for found, expected in zip(self.values("with", name), self.values("without", name), strict=True):
                self.assertAlmostEqual(found, expected, places=3, msg=name)

    def test_flat_training_samples_do_not_decide_the_gain(self) -> None:
        self.make_clip("videos/black.mkv", "color=black:size=64x64")
        keys = ("optimizer.warmup=100000", "data.check_content=false")
        self.train("finetune.yaml", "apart", *keys)
        self.train("finetune.yaml", "together", *keys, "batch.global=2", "train.steps=1")
        (with_detail,) = self.values("apart", "gain_db")
        self.assertAlmostEqual(self.values("together", "gain_db")[0], with_detail, delta=0.05)

    def test_a_collapse_recommends_best_or_fails_an_untrained_start(self) -> None:
        # With its random projector, the start is so poor that two small steps improve it on a similar clip.
        self.make_clip("later/b.mkv", "testsrc2=size=64x64,trim=start_frame=9")
        keys = ("projector_init=keep", "head_map=all_global", "optimizer.schedule=constant", "optimizer.ema=off",
                "data.validation=later")
        self.train("mini-stage1.yaml", "late", *keys, "optimizer.lr=1e-4")
        said = self.train("mini-stage1.yaml", "late", *keys, "train.steps=4", "optimizer.lr=1")
        self.assertIn("--set start=late/best", said)
        self.assertIn("late/best is over 2 dB below bicubic", said)
        self.assertNotIn("oasis-models default", said)
        self.assertIn("training failed", self.train("mini-stage1.yaml", "early", *keys, "optimizer.lr=1"))
        self.assertEqual([self.comparison(run)["failed"] for run in ("late", "early")], [False, True])

    def test_without_a_start_score_a_collapse_still_recommends_best(self) -> None:
        self.make_clip("later/b.mkv", "testsrc2=size=64x64,trim=start_frame=9")
        keys = ("data.validation=later", "optimizer.schedule=constant", "optimizer.ema=off")
        self.train("finetune.yaml", "run", "train.steps=1")
        self.train("finetune.yaml", "run", *keys)
        self.assertIn("use run/best, from step 2", self.train("finetune.yaml", "run", *keys, "train.steps=3", "optimizer.lr=0.1"))
        result = json.loads((self.folder / "run/run.json").read_text())["result"]
        self.assertEqual((result["folder"], result["comparison"]), ("best", None))

    def test_a_flat_crop_is_drawn_again(self) -> None:
        self.make_clip("slides/a.mkv", "testsrc=size=128x64,pad=512:64:0:0:white")
        self.train("finetune.yaml", "run", "data.validation=slides")
        self.assertGreater(self.values("run", "validation/weight")[0], 0.5)

    def test_only_flat_clips_give_no_verdict(self) -> None:
        self.make_clip("flat/a.mkv", FLAT)
        self.assertIn("the validation clips are flat", self.train("finetune.yaml", "run", "data.validation=flat"))
        self.assertIsNone(self.comparison("run"))

    def test_a_step_0_of_an_earlier_version_gives_no_verdict(self) -> None:
        self.train("finetune.yaml", "run")
        log = self.folder / "run/log.csv"
        log.write_text("".join(line for line in log.read_text().splitlines(keepends=True) if "validation/weight" not in line))
        state = self.folder / "run/checkpoints/step-00000002/state.json"
        state.write_text(json.dumps({key: value for key, value in json.loads(state.read_text()).items() if key != "validation"}))
        self.assertIn("an earlier version scored step 0", self.train("finetune.yaml", "run", "train.steps=3"))
        self.assertIsNone(self.comparison("run"))

    def test_the_advice_and_the_log_name_both_learning_rates(self) -> None:
        said = self.train("finetune.yaml", "run", "optimizer.lr=0.02", "optimizer.schedule=constant")
        self.assertIn("a lower optimizer.lr (now 0.02) and optimizer.muon (now 0.001)", said)
        self.assertIn("set optimizer.muon (now 0.001) too", said)
        self.assertEqual(self.values("run", "muon_rate"), [0.001, 0.001])
        verdict = self.comparison("run")
        self.assertEqual((verdict["verdict"], verdict["recommended"]), ("not_better", "oasis-small-v3"))

    def test_a_stopped_run_says_where_it_saved(self) -> None:
        command = [str(PROGRAMS / "oasis-train"), *arguments("finetune.yaml", "run", "train.steps=1000000"), "--verbose"]
        with subprocess.Popen(command, cwd=self.folder, text=True, stderr=subprocess.PIPE) as process:
            assert process.stderr is not None
            next(line for line in process.stderr if "step 1: loss" in line)
            process.send_signal(signal.SIGTERM)
            said = process.stderr.read()
        self.assertEqual(process.returncode, 143, said)
        (checkpoint,) = (self.folder / "run/checkpoints").glob("step-*[0-9]")
        self.assertRegex(said, rf"stopped at step {int(checkpoint.name[5:])} .*{checkpoint.name}.*--resume auto")
