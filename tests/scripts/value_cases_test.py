"""How tests/mock_cuda/values/compare.py judges a training, on made-up tensors."""

import argparse
import array
import json
import math
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from machine import REPOSITORY

sys.path.insert(1, str(REPOSITORY / "tests/mock_cuda/values"))
import compare  # noqa: E402
from fixtures import perturb  # noqa: E402
from results import Results  # noqa: E402
from safetensors_io import read_tensors, write_tensors  # noqa: E402
from trained_tensors import BUFFER, EMA, MOMENT, START, UPDATE, Measure, Trained, multiple_of_noise, read_trained  # noqa: E402


def floats(*values: float) -> array.array:
    return array.array("f", values)


def run(moment: float = 1, update: float = 1, decay: float = 1e-6) -> Results:
    """A run with a large tensor, a small one whose moment and update have these factors, and one without a gradient."""
    values = {"large": (1, 100, 1e-3), "small": (0.1, 1e-6 * moment, 1e-3 * update), "unused": (1, 0, -decay)}
    tensors = {(kind, name): floats(value) for name, row in values.items() for kind, value in zip((START, MOMENT, UPDATE), row)}
    return Results({"numbers": floats(1)}, Trained(tensors))


class Verdicts(unittest.TestCase):
    def check(self, *on_gpu: Results, limits: str = "noise<10", noisy: Results = run(), cpu: Results = run()) -> compare.Outcome:
        """`on_gpu` has the results of successive GPU runs; the last one repeats."""
        work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        comparison = compare.Comparison(argparse.Namespace(build=work, real=True), work)
        self.seeds: list[str] = []

        def run_on_gpu(case: compare.Case, *_: object) -> Results:
            self.seeds.append(case.lines[0].partition("seed=")[2])
            return on_gpu[min(len(self.seeds), len(on_gpu)) - 1]

        with (mock.patch.object(comparison, "on_gpu", run_on_gpu), mock.patch("builtins.print"),
              mock.patch.object(compare.fixtures, "perturb", lambda model, folder, seed: folder.mkdir(parents=True)),
              mock.patch.object(comparison, "on_cpu", lambda case, folder, options="": noisy if options else cpu)):
            return comparison.check(compare.Case("case", [], "t4", f"numbers<1e-4 {limits}", "train --set train.steps=2"))

    def test_a_failed_self_check_is_a_fault_under_the_mock_and_one_warning_on_a_gpu(self) -> None:
        log = "warning: CUDA kernel gelu failed its self-check on cuda:0\n"
        mocked, real = (compare.Comparison(argparse.Namespace(build=Path(), real=real), Path()) for real in (False, True))
        self.assertTrue(mocked.find_fault(log))
        with mock.patch.object(compare, "say") as say:
            self.assertEqual([real.find_fault(log), real.find_fault(log)], [None, None])
        say.assert_called_once_with(log.strip())

    def test_a_small_tensor_may_differ_by_ten_times_its_noise(self) -> None:
        self.assertTrue(self.check(run(moment=1.09), noisy=run(moment=1.01)).passed)
        outcome = self.check(run(moment=1.11), noisy=run(moment=1.01))
        self.assertFalse(outcome.passed)
        self.assertIn("noise=11 (first moment small, off by 0.11); wanted noise<10", outcome.note)

    def test_without_noise_it_may_differ_by_a_thousandth(self) -> None:
        self.assertTrue(self.check(run(update=1.0009)).passed)
        self.assertFalse(self.check(run(update=1.0011)).passed)

    def test_one_noisy_tensor_does_not_excuse_another_but_the_median_does(self) -> None:
        errors = {(MOMENT, "a"): 0.02, (MOMENT, "b"): 0.0, (MOMENT, "c"): 0.0, (UPDATE, "a"): 0.0}
        noise = {(MOMENT, "a"): 1e-6, (MOMENT, "b"): 1e-4, (MOMENT, "c"): 0.5, (UPDATE, "a"): 0.5}
        self.assertAlmostEqual(multiple_of_noise(errors, noise).value, 200)

    def test_weight_decay_may_be_rounded_differently_but_not_left_out(self) -> None:
        self.assertTrue(self.check(run(decay=1e-6 + 2**-23)).passed)
        self.assertIn("(update unused,", self.check(run(decay=0)).note)
        self.assertFalse(self.check(run(decay=0)).passed)

    def test_a_gradient_fails_where_the_cpu_has_none(self) -> None:
        self.assertFalse(self.check(run(), cpu=run(moment=0), noisy=run(moment=0)).passed)

    def test_two_of_three_seeds_decide(self) -> None:
        right, wrong = run(), run(update=0)
        self.assertTrue(self.check(wrong, right, right).passed)
        self.assertEqual(self.seeds, ["", "1", "2"])
        self.assertFalse(self.check(wrong, wrong, right).passed)
        self.assertFalse(self.check(wrong, right, wrong).passed)

    def test_nan_gets_no_other_seed(self) -> None:
        for wrong in (run(moment=math.nan), Results({"numbers": floats(math.nan)}, run().trained)):
            self.assertFalse(self.check(wrong, run()).passed)

    def test_in_bf16_an_update_has_half_to_twice_the_norm(self) -> None:
        verdicts = [self.check(run(update=factor), limits="update<2").passed for factor in (0, 0.49, 0.51, 1.9, 2.1)]
        self.assertEqual(verdicts, [False, False, True, True, False])

    def test_a_case_whose_learning_rate_is_zero_fails(self) -> None:
        still = Results(run().values, Trained(run().trained.tensors | {key: floats(0) for key in run().trained.of_kind(UPDATE)}))
        self.assertIn("the CPU updated no weight", self.check(still, cpu=still).note)


class Files(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_two_ranks_are_joined_and_need_equal_buffers(self) -> None:
        for step, shards in ((1, [(1, 2), (3, 0)]), (2, [(2, 4), (6, 0)])):  # the last value is padding
            checkpoint = self.folder / f"out/checkpoints/step-{step:08}"
            checkpoint.mkdir(parents=True)
            (checkpoint / "state.json").write_text(json.dumps({"parameters": [["b", []], ["a", [1, 2]]]}))
            for rank, values in enumerate(shards):
                write_tensors(checkpoint / f"optimizer-{rank}-of-2.safetensors",
                              {"master": ([2], floats(*values)), "exp_avg": ([2], floats(rank, step)), "ema": ([2], floats(2, 2))})
                write_tensors(self.folder / f"buffers-{rank}.safetensors", {"mean": ([1], floats(5))})
        self.assertEqual({key: list(values) for key, values in read_trained(self.folder).tensors.items()}, {
            (START, "b"): [1], (START, "a"): [2, 3], (UPDATE, "b"): [1], (UPDATE, "a"): [2, 3],
            (EMA, "b"): [1], (EMA, "a"): [0, -1], (MOMENT, "b"): [0], (MOMENT, "a"): [2, 1], (BUFFER, "mean"): [5]})
        write_tensors(self.folder / "buffers-1.safetensors", {"mean": ([1], floats(4))})
        self.assertRaisesRegex(RuntimeError, "ranks 0 and 1 differ in the buffers mean", read_trained, self.folder)

    def test_perturbed_weights_differ_in_the_last_place_unless_they_are_zero(self) -> None:
        write_tensors(self.folder / "dit.safetensors", {"weight": ([3, 64], floats(1, -0.5, 0) * 64)})
        (self.folder / "model.yaml").touch()
        perturb(self.folder, self.folder / "copy", 1)
        values = read_tensors(self.folder / "copy/dit.safetensors")["weight"][1]
        self.assertEqual([set(values[first::3]) for first in range(3)], [{1, 1 + 2**-23}, {-0.5, -0.5 - 2**-24}, {0}])


class Limits(unittest.TestCase):
    def test_every_training_case_limits_each_tensor(self) -> None:
        for case in compare.read_cases():
            if "train" in case.lines[0].split()[0] and case.name != "projector-fit":
                self.assertIn("update<2" if "bf16" in case.command else "noise<10", case.limits.split(), case.name)

    def test_only_these_cases_have_wider_limits_on_a_real_gpu(self) -> None:
        wider = [case for case in compare.read_cases() if "real:" in case.limits]
        self.assertEqual([case.name for case in wider], [
            "flashvsr-fp32", "flashvsr-t4", "flashvsr-tiles", "train-resume", "train-mini", "pretrain-decoder", "train-groups",
            "train-dists"])
        for case in wider:
            def missed(real: bool, **measures: float) -> list[str]:
                return case.missed_limits({key: Measure(value) for key, value in measures.items()}, real)

            if "train" in case.name:
                self.assertEqual(missed(True, numbers=4.3e-4, noise=10), [])
                self.assertEqual(missed(True, numbers=7e-3, noise=11), ["wanted numbers<2e-3", "wanted noise<10"])
                continue
            self.assertEqual(missed(False, max=1, rms=0.021), ["wanted rms<0.02"])
            self.assertEqual(missed(True, max=1, rms=0.05), [])
            self.assertEqual(missed(True, max=2, rms=0.051), ["wanted max<1", "wanted rms<0.05"])
