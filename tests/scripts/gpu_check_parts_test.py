"""Parts of scripts/gpu_check that need no programs: the order of steps, the report's table, and the limit on free VRAM."""

import os
import signal
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

from machine import REPOSITORY

sys.path.insert(1, str(REPOSITORY / "scripts"))
from checks import recipe  # noqa: E402
from checks.check import run_steps  # noqa: E402
from checks.machine import Gpu, Machine  # noqa: E402
from checks.plan import Needs, Step, next_step  # noqa: E402
from checks.report import Outcome  # noqa: E402
from checks.runner import Runner, StepFailed  # noqa: E402
from checks.steps import default_steps  # noqa: E402
from checks.summary import summarise  # noqa: E402

HOST = Machine((Gpu("0", "GPU", 9.0, 10),), ram=20, disk=0, cores=4)
DRIVER = """
#include <stddef.h>
#include <unistd.h>
static size_t held;
int cuInit() { return 0; }
int cuDeviceGet() { return 0; }
int cuDevicePrimaryCtxRetain() { return 0; }
int cuCtxSetCurrent() { return 0; }
int cuMemAlloc_v2(void* pointer, size_t bytes) { held += bytes; return 0; }
int cuMemGetInfo_v2(size_t* free, size_t* total) {  /* The file "taken" stands for 3 GB, and is deleted once seen. */
  *free = 80000000000 - held - (unlink("taken") == 0 ? 3000000000 : 0);
  *total = 100000000000;
  return 0;
}
"""


def step(name: str, cores: int | None = 1, vram: float = 1, ram: float = 1, **fields: Any) -> Step:
    return Step(name, Needs(0, vram, ram, 0, 1), fields.pop("action", print), cores=cores, **fields)


class Order(unittest.TestCase):
    def test_a_step_joins_others_only_within_the_cores_the_ram_and_the_vram(self) -> None:
        running = [step("running", cores=2, vram=6, ram=12)]
        too_large = [step("cores", cores=3), step("vram", vram=5), step("ram", ram=9), step("later", after=("running",))]
        fitting = step("fits", cores=2, vram=4, ram=8)
        self.assertIsNone(next_step(too_large, running, HOST))
        self.assertIs(next_step([*too_large, fitting], running, HOST), fitting)

    def test_a_timed_step_runs_alone_and_is_not_overtaken(self) -> None:
        timed, other = step("timed", cores=None), step("other")
        self.assertIsNone(next_step([timed, other], [step("running")], HOST))
        self.assertIsNone(next_step([other], [timed], HOST))
        self.assertIs(next_step([timed, other], [], HOST), timed)

    def test_steps_run_at_the_same_time_and_a_failure_skips_only_what_needs_it(self) -> None:
        folder, both = Path(self.enterContext(tempfile.TemporaryDirectory())), threading.Barrier(2, timeout=60)
        steps = [step("a", action=lambda _: both.wait()), step("b", action=lambda run: (both.wait(), run.call("false"))),
                 step("after-b", after=("b",)), step("after-a", None, after=("a",), action=lambda _: None)]
        outcomes = {each.name: Outcome(each.name, "") for each in steps}
        run_steps(steps, outcomes, HOST, 5, lambda each, stop: Runner(folder, folder, folder, "cpu", each.name, stop=stop), lambda: None)
        self.assertEqual([each.status for each in outcomes.values()], ["passed", "failed", "skipped", "passed"])

    def test_a_signal_that_reaches_the_thread_of_a_step_stops_the_check(self) -> None:
        def interrupt(run: Runner) -> None:
            run.stop.wait(0.2)  # The main thread is waiting for the step by then.
            signal.pthread_kill(threading.get_ident(), signal.SIGUSR1)
            stopped.append(run.stop.wait(30))

        folder, stopped = Path(self.enterContext(tempfile.TemporaryDirectory())), list[bool]()
        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, signal.default_int_handler))
        with self.assertRaises(KeyboardInterrupt):
            run_steps([step("a", action=interrupt)], {"a": Outcome("a", "")}, HOST, 5,
                      lambda each, stop: Runner(folder, folder, folder, "cpu", each.name, stop=stop), lambda: None)
        self.assertEqual(stopped, [True])

    def test_every_step_of_the_table_runs_alone(self) -> None:
        timed = {"routed", "light", "upscale", "attention", "kernel-times", "stage1", "train-step", "diffusers-eager", "diffusers", "flex",
                 "pytorch-step", "pytorch-step-compiled"}
        self.assertEqual({each.name for each in default_steps(HOST, peers=True) if each.name in timed and each.cores is None}, timed)


class Table(unittest.TestCase):
    def test_a_ratio_needs_both_figures_at_one_size(self) -> None:
        def rows(**seconds: float) -> list[dict[str, Any]]:
            return [{"name": name, "median_seconds": value, "peak_bytes": value * 1e9} for name, value in seconds.items()]

        runs = {"routed": {"stages": rows(dit=0.5, decode=1, all=1.5)}, "global": {"stages": rows(all=2)},
                "diffusers": {"stages": rows(dit=2, decode=4, taehv=1), "weights_bytes": 4e9},
                "diffusers-eager": {"stages": rows(dit=3, decode=6, taehv=1), "weights_bytes": 4e9},
                "upscale": {"seconds": {"project": 1, "dit": 2, "decode": 3, "model": 7, "wall": 8}, "weights_bytes": 3e9},
                "attention": {"kinds": rows(window=1)}, "flex": {"kinds": rows(forward=9)},
                "kernel-times": {"kernels": [{"name": "gelu", "plain_seconds": 3, "fused_seconds": 2}]}}
        sizes = dict.fromkeys([*runs, "light"], "large") | {"flex": "small"}
        self.assertEqual([" ".join(line[:-2].split(" | ")[2:]) for line in summarise(runs, sizes)[3:-3]], [
            "1.5 9 6 6 4", "4 10 2.5 8 2", "2 9 4.5 6 3", "- 4 - 3 -", "75 - - - -", "1 - - - -", "- - - - -", "2 3 1.5 - -"])


class LittleVram(unittest.TestCase):
    def test_the_ballast_leaves_the_given_vram_and_reports_the_peak_and_the_exit_status(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run([os.environ.get("CXX", "c++"), "-xc", "-", "-shared", "-fPIC", "-o", f"{folder}/libcuda.so.1"],
                       input=DRIVER, text=True, check=True)
        command = "echo $PYTORCH_ALLOC_CONF; touch taken; while [ -e taken ]; do sleep 0.01; done; exit 4"
        done = subprocess.run([sys.executable, REPOSITORY / "scripts/checks/ballast.py", "8", "sh", "-c", command], cwd=folder,
                              env=os.environ | {"LD_LIBRARY_PATH": folder}, capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, 4, done.stderr)
        self.assertIn("8.0 GB of VRAM were free; the command took 3.0 GB", done.stdout)
        self.assertIn("per_process_memory_fraction:0.080000\n", done.stdout)

    def test_upscaling_that_needs_a_second_plan_fails(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "step.json").write_text('{"seconds": {}}')
        output = b"plan: 2 tiles; VRAM 6.2 GB (weights 2.9 GB)\nwarning: out of memory: continuing with 4 tiles\n"
        with mock.patch.object(Runner, "execute", side_effect=lambda _words, _environment, log: os.write(log, output) * 0):
            self.assertRaisesRegex(StepFailed, "did not fit", recipe.upscale_in_8_gb, Runner(folder, folder, folder, "cuda:0", "step"))
