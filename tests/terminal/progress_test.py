"""Progress and messages. The programs run until a test stops or feeds them, so their speed does not matter."""

import contextlib
import os
import re
import select
import signal
import time
from pathlib import Path

from pane import PaneTest

CONFIG = """
output: run
start: oasis-tiny
head_map: all_global
precision: fp32
train: {parts: all, steps: 1000000, save_every: 1000000}
batch: {global: 2, micro: 1}
data: {train: clip.mkv, frames: 5, width: 64, height: 64, threads: 1}
degradation: bicubic
loss: {latent: off, pixel: charbonnier, lpips: off, warp: off, flow: off}
optimizer: {lr: 1.0e-5, warmup: 2, schedule: constant, ema: off}
"""
TRAIN = "oasis-train --config config.yaml --device cpu --threads 1"
# The ranks train for as long as a test watches them, so they share one CPU.
TWO_RANKS = f"taskset -c {max(os.sched_getaffinity(0))} {TRAIN} --processes 2"
STEP = r"\d+/1000000"
ROW_OF_80 = rf"^training: .*{STEP}.*, ETA [^,]+, loss [^ ]+, gain [-+][\d.]+ dB"
# With a log, progress writes a line there just before it tries to draw its row.
LOGGED = "OASIS_OUTPUT_FDS=2,3 3> log.txt"


def logged_lines(test: PaneTest, task: str) -> int:
    log = test.folder / "log.txt"
    return log.read_text().count(f"{task}: ") if log.exists() else 0


class Training(PaneTest):
    def setUp(self) -> None:
        super().setUp()
        self.make_clip("clip.mkv", "96x96", 12)
        (self.folder / "config.yaml").write_text(CONFIG)
        self.open(80)

    def progress_rows(self) -> list[str]:
        """Leaves out the permanent lines, which a slow machine may have reached."""
        return [row for row in self.rows(STEP, "-J") if not re.search(r"^training: \d.* loss \S+ \(.*for data$", row)]

    def wait_for_redraws(self) -> None:
        step = None
        for _ in range(3):
            step = self.wait_for(rf"^.*?(?<!\d)(?!{step}/)(\d+)/1000000.*\n*\Z")[1]

    def assert_one_row(self, columns: int) -> None:
        self.wait_for_redraws()
        rows = self.wait_until(self.progress_rows)
        self.assertEqual(len(rows), 1, self.screen())
        self.assertRegex(rows[0], "^training: ")
        self.assertLess(len(rows[0]), columns)

    def test_one_row_survives_resizes_and_a_suspension(self) -> None:
        self.press(TRAIN, "Enter")
        self.wait_for(ROW_OF_80)
        self.assert_one_row(80)
        self.tmux("resize-window", "-x", 200)
        self.wait_for(r"^training: \[[#-]+\] .*grad norm.*\n*\Z")
        self.assert_one_row(200)
        self.tmux("resize-window", "-x", 40)
        self.wait_for(rf"^training: {STEP}.*ETA.*\n*\Z")
        self.wait_for_redraws()
        self.assertLessEqual(len(self.progress_rows()), 2, self.screen())  # Narrowing may leave a stale row.
        self.press("C-z")
        self.wait_for("Stopped")
        self.press("fg", "Enter")
        self.wait_for_redraws()
        self.assertEqual(self.rows(r"\^Z."), [])

    def test_a_warning_gets_its_own_coloured_row(self) -> None:
        self.start(f"sh -c 'echo $$ > pid && exec {TRAIN}'")
        self.wait_for(ROW_OF_80)
        self.call("rm -rf run/checkpoints && touch run/checkpoints")
        os.kill(int((self.folder / "pid").read_text()), signal.SIGUSR1)  # This save fails.
        self.wait_for("^warning: .*(checkpoint|save)")
        self.assert_one_row(80)
        for row in self.rows("warning:", "-J", "-e"):
            self.assertRegex(row, r"^(\x1b\[\d+m)*\x1b\[33mwarning:\x1b\[0m")
            self.assertNotIn("ETA", row)

    def test_two_ranks_share_one_row_with_their_launcher(self) -> None:
        self.start(TWO_RANKS)
        self.wait_for(ROW_OF_80)
        self.press("C-z")
        self.wait_for("^warning: several ranks cannot be suspended")
        self.assert_one_row(80)
        self.press("C-c")
        self.finish(130)
        self.assertEqual(set(self.rows("stopping")), {"stopping; interrupt again to quit immediately"})
        self.assertEqual(len(self.rows("^stopped at step")), 1, self.screen())
        self.assertEqual(len(self.progress_rows()), 1, self.screen())

    def test_ranks_follow_their_launcher_into_the_foreground(self) -> None:
        self.press(f"{LOGGED} {TWO_RANKS} &", "Enter")
        self.wait_until(lambda: logged_lines(self, "training"))  # The row is due a second before the first line.
        self.assertEqual(self.progress_rows(), [])
        self.press("fg", "Enter")
        self.wait_for(ROW_OF_80)

    def test_a_script_shows_one_row_and_logs_plain_lines(self) -> None:
        library = Path(__file__).resolve().parents[2] / "scripts/lib"
        (self.folder / "script").write_text(f". '{library}/common.sh'; . '{library}/steps.sh'\n"
                                            f"begin_steps work; trap - EXIT; run {TRAIN}\n")
        self.start("bash -eu script")
        self.wait_for(ROW_OF_80)
        self.wait_until(lambda: "for data\n" in (self.folder / "work/log.txt").read_text())
        self.assert_one_row(80)
        self.press("C-c")
        self.finish(130)
        log = (self.folder / "work/log.txt").read_bytes().decode()
        self.assertEqual((log.count("\nstopped at step"), len(self.rows("^stopped at step"))), (1, 1), log)
        self.assertNotRegex(log, r"[\x1b\r]|\[[#-]+\]")


class WaitingJob(PaneTest):
    """The job waits for more frames until the test closes its input."""

    JOB = "sh -c 'echo $$ > pid && exec oasis-infer - out.mkv --model bicubic --device cpu < input'"

    def feed(self, command: str) -> None:
        self.call("mkfifo input && ffmpeg -v error -f lavfi -i testsrc2=s=32x32:d=1 clip.y4m")
        self.open(80)
        self.press(command, "Enter")
        self.pipe = self.enterContext((self.folder / "input").open("wb", buffering=0))
        self.pipe.write((self.folder / "clip.y4m").read_bytes())

    def test_a_job_in_the_background_leaves_typed_text_alone(self) -> None:
        self.feed(f"{LOGGED} {self.JOB}")
        self.wait_for("^upscaling: ")
        self.press("C-z")
        self.wait_for("Stopped")
        self.press("bg", "Enter", "the next command")
        self.wait_for(r"\$ the next command")
        before = logged_lines(self, "upscaling")
        self.wait_until(lambda: logged_lines(self, "upscaling") >= before + 2)  # A redraw lies between two lines.
        self.assertNotIn("upscaling: ", self.screen().partition("Stopped")[2])
        self.pipe.close()
        self.wait_until(lambda: self.rows("upscaling: 25 frames", "-J"))
        self.assertEqual(len(self.rows(r"\$ the next command")), 1, self.screen())

    def test_other_output_is_not_written_over_the_row(self) -> None:
        self.feed(self.JOB)
        self.wait_for("^upscaling: ")
        self.call("echo 'val error 0.9' > " + self.tmux("display", "-p", "#{pane_tty}"))
        self.assertEqual(self.wait_for("val error.*")[0], "val error 0.9")

    def test_a_second_sigterm_does_not_wait_for_the_terminal(self) -> None:
        self.feed(self.JOB)
        self.wait_for("^upscaling: ")
        self.press("C-s")
        time.sleep(0.5)
        job = os.pidfd_open(int((self.folder / "pid").read_text()))
        self.addCleanup(os.close, job)

        def ends_on_sigterm() -> bool:
            with contextlib.suppress(ProcessLookupError):
                signal.pidfd_send_signal(job, signal.SIGTERM)
            return bool(select.select([job], [], [], 0)[0])

        self.wait_until(ends_on_sigterm)


class Upscaling(PaneTest):
    def test_a_narrow_pane_keeps_one_row(self) -> None:
        self.make_clip("clip.mkv", "32x32", 40)
        self.open(40)
        os.mkfifo(self.folder / "input")
        self.start("oasis-infer - out.mkv --model bicubic --device cpu < input")
        self.call("ffmpeg -v error -i clip.mkv clip.y4m")
        with open(self.folder / "input", "wb") as pipe:
            pipe.write((self.folder / "clip.y4m").read_bytes())
            pipe.flush()
            first = self.wait_for(r"^upscaling: \d+.*")[0]
            self.wait_for(rf"^(?!{re.escape(first)}$)upscaling: \d+")
        self.finish()
        rows = self.rows("^upscaling: ", "-J")
        self.assertEqual(len(rows), 1, self.screen())
        self.assertRegex(rows[0], "^upscaling: 40 frames")
        self.assertLess(len(rows[0]), 40)

    def test_plain_terminals_get_no_colour_or_no_escape_codes(self) -> None:
        self.open(80)
        fail = "oasis-infer missing.mp4 out.mp4"
        self.tmux("pipe-pane", "cat > raw")
        self.run_in_pane(f"echo A; {fail}; echo B; NO_COLOR=1 {fail}; echo C; TERM=dumb {fail}; echo D; "
                         f"stty cols 0; {fail}; stty cols 80; echo E")
        self.wait_until(lambda: "E\r\n" in (self.folder / "raw").read_bytes().decode())
        raw = (self.folder / "raw").read_bytes().decode()
        _, usual, no_colour, dumb, no_width, _ = re.split("[A-E]\r\n", raw)
        self.assertIn("\x1b[1;31merror:\x1b[0m", usual)
        self.assertNotRegex(no_colour, r"\x1b\[[\d;]*m")
        self.assertIn("error: ", no_colour)
        self.assertRegex(dumb, "^error: [^\x1b]+$")
        self.assertEqual(no_width, dumb)
