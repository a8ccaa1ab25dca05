"""Fine-tuning the default model with finetune.yaml, for a few steps on generated clips."""

import shutil

from programs import ROOT, ProgramTest, settings

SMALL = ("data.train=my-videos", "train.steps=2", "batch.global=1", "batch.micro=1", "data.width=96", "data.height=96",
         "data.frames=5", "train.validation_frames=5", "optimizer.warmup=0")
VALIDATED = "data.validation=held"
RUN = "runs/finetune"
SUGGESTION = f"oasis-models default {RUN}"


class FineTuning(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.make_clip("my-videos/a.mkv", "testsrc2=size=96x96", frames=9)
        self.make_clip("held/b.mkv", "testsrc=size=96x96", frames=9)

    def train(self, *keys: str, status: int = 0) -> str:
        return self.run_program("oasis-train", "--config", "finetune.yaml", "--threads", "1", "--resume", "auto",
                                *settings(*SMALL, *keys), status=status)

    def packed(self, samples: int, key: str) -> bytes:
        shutil.rmtree(self.folder / "packed", ignore_errors=True)
        self.run_program("oasis-data", "pack", "packed", "--config", "finetune.yaml", f"--samples={samples}", *settings(*SMALL, key))
        return (self.folder / "packed/samples-000000.safetensors").read_bytes()

    def validated_steps(self) -> list[int]:
        return [step for step, _ in self.logged(RUN, "validation/psnr_y")]

    def test_the_result_upscales_in_the_chunks_of_the_default_model(self) -> None:
        self.assertIn(SUGGESTION, self.train())
        self.make_clip("in.mkv", "testsrc2=size=32x24,noise=alls=30:allf=t", frames=25)
        tuned = self.upscaled("in.mkv", "--model", RUN)
        self.assertNotEqual(tuned, self.upscaled("in.mkv", "--model", "oasis-small-v3"))
        self.assertEqual(tuned, self.upscaled("in.mkv", "--model", RUN, "--chunk", "21", "--overlap", "2"))
        self.assertNotEqual(tuned, self.upscaled("in.mkv", "--model", RUN, "--chunk", "21", "--overlap", "5"))

    def test_a_models_overlap_must_fit_its_chunk(self) -> None:
        card = shutil.copytree(ROOT / "models/oasis-small-v3", self.folder / "model") / "model.yaml"
        text = card.read_text()
        for old, new in (("overlap: 2", "overlap: 11"), ("overlap: 2", "overlap: -1"), ("chunk: 21\n", "")):
            card.write_text(text.replace(old, new))
            said = self.run_program("oasis-infer", "held/b.mkv", "out.mkv", "--model", "model", status=2)
            self.assertIn("'overlap' needs 'chunk', and must be from 0 to half of it", said)

    def test_it_trains_on_pairs(self) -> None:
        self.make_clip("pairs/hq/a.mkv", "testsrc2=size=96x96", frames=9)
        self.make_clip("pairs/lq/a.mkv", "testsrc2=size=96x96,scale=24:24", frames=9)
        self.assertIn("pairs are not degraded", self.train("data.train=pairs"))
        self.assertEqual(len(self.logged(RUN, "loss")), 2)

    def test_samples_do_not_depend_on_the_loader_threads(self) -> None:
        self.assertEqual(self.packed(20, "data.threads=1"), self.packed(20, "data.threads=16"))

    def test_a_degradation_is_named_like_its_shipped_file(self) -> None:
        def samples(degradation: str) -> bytes:
            return self.packed(2, f"degradation={degradation}")

        (self.folder / "light").mkdir()  # A folder of that name is no degradation.
        files = sorted((ROOT / "configs/degrade").glob("*.yaml"))
        by_name = [samples(file.stem) for file in files]
        self.assertEqual(by_name, [samples(str(file)) for file in files])
        self.assertEqual(len(set(by_name)), len(files))
        shutil.copy(ROOT / "configs/degrade/light.yaml", self.folder / "realbasicvsr")  # The user's own file wins.
        self.assertEqual(samples("realbasicvsr"), samples("light.yaml"))
        self.assertIn("one of: bicubic, finetune, light, realbasicvsr, stage1, stage2",
                      self.train("degradation=lihgt", status=2))

    def test_scoring_the_start_does_not_change_training_and_is_logged_once(self) -> None:
        self.train(VALIDATED)
        self.train("output=plain")
        self.assertEqual(self.validated_steps(), [0, 2])
        self.assertEqual(self.logged(RUN, "loss"), self.logged("plain", "loss"))
        for part in ("dit.safetensors", "decoder.safetensors"):
            self.assertEqual((self.folder / RUN / "model" / part).read_bytes(), (self.folder / "plain/model" / part).read_bytes())
        for name in ("checkpoints", "model", "best"):  # The run now restarts as if it had no checkpoint yet.
            shutil.rmtree(self.folder / RUN / name)
        self.train(VALIDATED)
        self.assertEqual(self.validated_steps(), [0, 2])

    def test_a_worse_model_is_not_recommended_even_after_a_resume(self) -> None:
        for steps in (2, 3):
            said = self.train(VALIDATED, "optimizer.lr=0.02", f"train.steps={steps}")
            self.assertRegex(said, "warning: the trained model does not beat its start model")
            self.assertNotIn(SUGGESTION, said)
        self.assertEqual(self.validated_steps(), [0, 2, 3])

    def test_a_better_model_is_recommended(self) -> None:
        # The validation clip continues the training clip, so a few steps improve its score.
        self.make_clip("later/b.mkv", "testsrc2=size=96x96,trim=start_frame=9", frames=9)
        said = self.train("data.validation=later", "train.steps=6", "degradation=bicubic", "optimizer.ema=off", "precision=fp32")
        self.assertIn("the trained model beats its start model", said)
        self.assertIn(f"{SUGGESTION}/model", said)
