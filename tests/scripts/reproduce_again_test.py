"""Later calls of `scripts/reproduce`. Plans and training are real; rehearsal and scoring are stand-ins, to save time."""

import json
import random
import re
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from programs import PRELOAD, ROOT
from reproduce_test import ScriptTest

TRAINER = f"""
json=$(sed 's/.*--json \\([^ ]*\\).*/\\1/' <<< "$*")
case $* in
  *--print-config*) echo "$*"; exit ;;
  *--check-start*) [ -e check.json ] && cp check.json "$json" && ! grep -q false "$json"; exit ;;
  *--no-advice*) mkdir -p runs/reproduce-mini/rehearsal/stage{{1,2}}
    echo '{{"timed": {{"steps": 1, "seconds": 1, "waited": 0}}}}' > "$json"; exit ;;
  *--resume*) if [ -e "kill-$2" ]; then
      OASIS_TEST_INTERRUPT_AFTER=runs/${{2%.yaml}}/checkpoints/step-$(< "kill-$2") \\
        LD_PRELOAD={PRELOAD}/liboasis_file_hooks.so "$real" "$@"
      rm "kill-$2"
      kill -KILL 0
    fi ;;
esac"""
# The name of the scored method is the hash of its DiT.
SCORER = r"""
[[ $* =~ --(name|model)\ ([^ ]*).*--json\ ([^ ]*) ]] || exit 0
model=${BASH_REMATCH[2]} json=${BASH_REMATCH[3]}
[[ $* =~ --dataset\ ([^ ]*) ]]
cat > "$json" << END
{"method": "$(grep -s ' dit.safetensors' "$model/model.yaml" || echo bicubic)", "set": "${BASH_REMATCH[1]}", "protocol": "plain",
 "metrics": [], "means": {}, "published": [], "warnings": [], "deviations": [], "missing": []}
END"""


class LaterCalls(ScriptTest):
    """Each test begins with both stages finished at step 2."""

    finished = ""

    def setUp(self) -> None:
        super().setUp()
        self.wrap_program("oasis-train", TRAINER)
        self.write_program("oasis-infer", "")
        self.write_program("oasis-eval", SCORER)
        self.first, self.second = (self.folder / f"runs/mini-stage{stage}" for stage in "12")
        (self.folder / "my videos/broken.mp4").write_text("This is no video.")
        if not LaterCalls.finished:
            self.make_base_model()
            self.call()
            LaterCalls.finished = self.enterClassContext(tempfile.TemporaryDirectory())
            shutil.copytree(self.folder / "runs", self.finished, dirs_exist_ok=True)
        self.reset()

    def make_base_model(self) -> None:
        """Writes wan-mini with a tiny DiT. It is below runs/, because training fits its projector."""
        card = (ROOT / "models/wan-mini/model.yaml").read_text().partition("files:")[0]
        (self.folder / "model.yaml").write_text(re.sub(r"dim: 192, .*768", "dim: 32, layers: 1, num_heads: 1, ffn_dim: 32", card))
        self.run_program("oasis-convert", "init", "--like", ".", "runs/base")

    def reset(self) -> None:
        shutil.rmtree(self.folder / "runs", ignore_errors=True)
        shutil.copytree(self.finished, self.folder / "runs")

    def call(self, *options: str, steps: int = 2, status: int | None = 0) -> str:
        said = self.reproduce(f"--set=train.steps={steps}", "--set=train.save_every=1", "--set=head_map=all_global",
                              "--set=degradation=bicubic", "--set=stage1.start=runs/base", *options, status=status)
        if self.status == 0 and "--check" not in options:
            self.assertEqual(self.dit_of(self.second / "start"), self.dit_of(self.first / "model"))
            self.assertIn(self.dit_of(self.second / "model"), self.report())
        if self.status == 1:
            self.assertNotRegex(said, r"\$ .*(--resume|--no-advice)")
        return said

    def dit_of(self, model: Path) -> str:
        return re.findall(r" dit.safetensors: .*", (model / "model.yaml").read_text())[0]

    def moves(self, said: str) -> list[str]:
        return re.findall(r"^ +(mkdir .*)", said, re.MULTILINE)

    def shell(self, command: str) -> None:
        subprocess.run(command, shell=True, cwd=self.folder, check=True)

    def kill_in(self, stage: int, step: int) -> None:
        (self.folder / f"kill-mini-stage{stage}.yaml").write_text(f"{step:08}")

    def test_after_a_trial_it_refuses_and_both_printed_commands_work(self) -> None:
        both, only_second = self.moves(self.call(steps=3, status=1))
        self.shell(both)
        self.assertRegex(self.call(steps=3), r"(?s)Stage 1 trains from step 0.*--check-start.*Stage 2: about")
        self.reset()
        self.shell(only_second)
        self.assertRegex(self.call("--resume", "auto", steps=3), r"(?s)No hours are known.*resuming from step 2 of 3")

        shutil.rmtree(self.second)
        shutil.copytree(f"{self.finished}/mini-stage2", self.second)
        self.assertIn("mini-stage2 began from other weights", self.call(status=1))
        self.assertNotIn("dit.safetensors", self.report())

    def test_a_finished_stage_needs_no_checkpoints_unless_it_is_extended(self) -> None:
        shutil.rmtree(self.first / "checkpoints")
        said = self.call(steps=3, status=1)
        self.assertIn("has no checkpoint", said)
        self.assertEqual(len(self.moves(said)), 1)
        self.shell("rm -r runs/mini-stage2/checkpoints runs/mini-stage2/run.json")
        self.assertNotIn("--resume", self.call("--set=data.threads=2", "--set=optimizer.lr=0.5"))
        self.assertIn("stage1 is finished, so these changes have no effect on it: optimizer.lr: 0.001 -> 0.5.", self.report())
        self.assertIn("stage2 is kept, but the settings that it trained with are unknown", self.report())

    def test_an_unfinished_stage_resumes_with_the_new_settings(self) -> None:
        shutil.rmtree(self.second)
        self.kill_in(2, step=1)
        self.call(status=-signal.SIGKILL)
        (self.folder / "my videos/README.txt").write_text("This is no clip.")
        (self.folder / "my videos/broken.mp4").rename(self.folder / "my videos/also broken.mp4")
        said = self.call("--set=stage2.optimizer.lr=0.002")
        self.assertRegex(said, r"changed since step \d: optimizer.lr: 0.0003 -> 0.002")
        self.assertNotIn("have no effect", said)
        self.assertIn("Earlier in stage 1, warning: skipped: my videos/broken.mp4", self.report())

    def test_a_skipped_clip_may_be_deleted_if_the_validation_clips_are_elsewhere(self) -> None:
        self.shell("rm -r runs/mini-stage?")
        self.make_clip("held-out/other.mkv", "testsrc2=size=128x96")
        self.kill_in(1, step=1)
        self.call("--set=data.validation=held-out", status=-signal.SIGKILL)
        (self.folder / "my videos/broken.mp4").unlink()
        self.assertIn("Stage 1 trains from step", self.call("--set=data.validation=held-out", "--check"))

    def test_a_refusal_names_the_clips_and_first_prints_a_command_that_continues(self) -> None:
        shutil.rmtree(self.first)
        for number in range(7):
            shutil.copy(self.folder / "my videos/cat.mp4", self.folder / f"my videos/{number}.mp4")
        said = self.call(steps=3, status=1)
        self.assertIn("my videos/4.mp4 was added, and 2 more", said)
        self.shell(re.findall(r"run:\n +(.*)", said)[0] + " 2> said.txt")
        self.assertRegex((self.folder / "said.txt").read_text(), "(?s)resuming from step 2 of 3.*done: 3 steps")

    def test_seeded_sequences_of_calls_and_kills(self) -> None:
        for seed in range(3):
            with self.subTest(seed=seed):
                draw = random.Random(seed)
                self.reset()
                self.shell(draw.choice(("rm -r runs/mini-stage2", "rm -r runs/mini-stage1/checkpoints", "rm -r runs/mini-stage1")))
                steps = draw.randint(3, 4)
                self.kill_in(draw.randint(1, 2), step=steps - 1)
                for _ in range(4):  # At worst: refused, killed, refused, finished.
                    said = self.call(f"--set=optimizer.lr={draw.choice((0.001, 0.002))}", steps=steps, status=None)
                    if self.status == 0:
                        break
                    if self.status == 1:
                        self.shell(draw.choice(self.moves(said)))
                    else:
                        self.assertEqual(self.status, -signal.SIGKILL, said)
                        steps += draw.randint(-1, 1)
                self.assertEqual(self.status, 0, said)

    def test_check_rehearses_again_for_another_gpu_and_stops_only_for_non_finite_output(self) -> None:
        self.assertNotIn("--check-start", self.call("--check"))
        self.write_program("nvidia-smi", "echo another GPU")
        (self.folder / "check.json").write_text(json.dumps({"finite": False}))
        self.assertIn("not finite", self.call("--check", status=1))
        (self.folder / "check.json").write_text(json.dumps({"finite": True, "warnings": ["a wrong DiT"]}))
        said = self.call("--check", "--test", "bin")
        for text in (said, self.report()):
            self.assertIn("waiting for data.\n- Base model, WARNING: a wrong DiT", text)
        self.assertIn(self.dit_of(self.second / "model"), self.report())
        self.assertNotIn("| bicubic", self.report())  # It was last scored on another set.

    def test_one_signal_to_the_script_or_its_group_saves_the_run(self) -> None:
        shutil.rmtree(self.second)
        for kill, status in (("-TERM $PPID", 143), ("-TERM 0", 143), ("-INT 0", 130)):
            self.wrap_program("oasis-train", f"""{TRAINER}
                [[ $* != *--resume* ]] || exec "$real" "$@" --verbose 2> >(
                  trap '' INT TERM; sed -u '/step [0-9]*: loss/q'; kill {kill}; cat)""")
            self.assertIn("and saved it", self.call("--set=train.save_every=100000", steps=100000, status=status))
            self.assertIn(f"exit code {status}", self.report())

    def test_sigusr1_to_the_script_or_its_group_saves_the_run_and_it_continues(self) -> None:
        shutil.rmtree(self.second)
        for target in ("$PPID", "0"):
            # After the first step, this sends SIGUSR1, waits for a new checkpoint, and then stops the trainer.
            self.wrap_program("oasis-train", f"""{TRAINER}
                saved() {{ echo runs/mini-stage1/checkpoints/step-*[0-9]; }}
                stop_after_a_save() {{
                  for _ in {{1..2400}}; do [ "$(saved)" = "$1" ] && sleep 0.1 || break; done
                  [ "$(saved)" = "$1" ] || echo "saved on request"
                  kill -TERM $$
                }}
                [[ $* != *--resume* ]] || exec "$real" "$@" --verbose 2> >(
                  sed -u '/step [0-9]*: loss/q'; before=$(saved); kill -USR1 {target}; stop_after_a_save "$before" & cat)""")
            self.assertIn("saved on request", self.call("--set=train.save_every=100000", steps=100000, status=143))
