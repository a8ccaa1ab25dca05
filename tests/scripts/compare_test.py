"""scripts/compare and its earlier names. The peers themselves are not installed for the tests."""
import argparse
import contextlib
import io
import os
import runpy
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

SCRIPTS = Path(__file__).resolve().parents[2] / "scripts"
sys.path.append(str(SCRIPTS))
from peers import timing, whole_model  # noqa: E402


def error_without_peers(script: str, *arguments: str) -> str:
    with tempfile.TemporaryDirectory() as folder:
        for module in ("torch", "diffusers", "spandrel", "ncnn"):
            Path(folder, f"{module}.py").write_text("raise ModuleNotFoundError('absent')")
        command = [sys.executable, str(SCRIPTS / script), *arguments]
        result = subprocess.run(command, env={"PYTHONPATH": folder}, capture_output=True, text=True)
    assert result.returncode != 0 and "Traceback" not in result.stderr, result.stderr
    return result.stderr


class Compare(unittest.TestCase):
    def test_a_missing_peer_is_named_with_its_packages(self) -> None:
        self.assertIn("pip install spandrel openvino onnx", error_without_peers("compare", "openvino"))

    def test_options_that_would_mislead_are_refused(self) -> None:
        self.assertIn("needs --precision fp32", error_without_peers("compare", "training", "--precision=bf16"))
        for option in ("--precision=bf16", "--height=64"):
            self.assertIn("raft needs", error_without_peers("compare", "raft", option))
        self.assertIn("only to diffusers", error_without_peers("compare", "dit", "--device=cuda"))

    def test_the_default_precision_is_that_of_the_programs(self) -> None:
        def precisions(*arguments: str) -> list[str]:
            with (
                mock.patch.object(sys, "argv", ["compare", *arguments]),
                mock.patch("subprocess.check_output", return_value='{"precision": "fp16"}') as bench,
                mock.patch.object(timing, "import_peer") as import_peer,
                contextlib.redirect_stderr(io.StringIO()),
            ):
                runpy.run_path(str(SCRIPTS / "compare"), run_name="__main__")
            self.assertFalse(any("--precision" in call.args[0] for call in bench.call_args_list))
            return [call.args[0].precision for call in import_peer.return_value.method_calls]

        self.assertEqual(precisions("model", "parity", "training", "dit"), ["fp16", "fp32", "fp32", "fp16"])
        self.assertEqual(precisions("model", "parity", "--precision=bf16"), ["bf16", "bf16"])
        self.assertEqual(set(precisions("page")), {"fp32"})

    def test_medians_are_compared_with_the_fastest_peer_in_the_chosen_precision(self) -> None:
        options = argparse.Namespace(bench="bench", precision="bf16", threads=2, width=8, height=4)
        reports = ['{"stages": [{"median_seconds": %d}]}' % seconds for seconds in (9, 2, 1)]
        with (
            mock.patch("subprocess.check_output", side_effect=reports) as bench,
            mock.patch.object(timing, "time_peer", side_effect=[7, 6, 4, 9, 5]),
            contextlib.redirect_stdout(io.StringIO()) as output,
        ):
            timing.compare_frame(options, "net", Path("net.pth"), {"slow": lambda: None, "peer": lambda: None})
        self.assertEqual(output.getvalue(), "net, 8x4: OASIS 2.000 s; peer 5.000 s; speed-up 2.50\n")
        self.assertIn("--precision bf16", " ".join(bench.call_args.args[0]))

    def test_each_side_of_the_whole_model_has_its_own_peak_rss(self) -> None:
        large, large_peak = whole_model.run_for_json(sys.executable, "-c", "print(len(b'x' * 2**28))")
        _, small_peak = whole_model.run_for_json(sys.executable, "-c", "print(0)")
        self.assertGreater(large_peak, large)
        self.assertLess(small_peak, large / 2)
        with self.assertRaises(subprocess.CalledProcessError):
            whole_model.run_for_json(sys.executable, "-c", "print(0); exit(3)")

    def test_only_the_peer_gets_huge_pages(self) -> None:
        command = [sys.executable, "-c", "import json, os; print(json.dumps(os.getenv('THP_MEM_ALLOC_ENABLE')))"]
        for inherited in ("0", "1"):
            at_first_allocation: list[str] = []
            torch = argparse.Namespace(empty=lambda _: at_first_allocation.append(os.environ["THP_MEM_ALLOC_ENABLE"]))
            with mock.patch.dict(os.environ, THP_MEM_ALLOC_ENABLE=inherited), mock.patch.dict(sys.modules, torch=torch):
                timing.import_peer("whole_model")
                self.assertIsNone(whole_model.run_for_json(*command)[0])
            self.assertEqual(at_first_allocation, ["1"])

    def test_the_whole_model_is_timed_by_stage_in_alternating_pairs(self) -> None:
        def seconds(dit: int, decode: int) -> dict[str, int]:
            return {"dit": dit, "decode": decode, "model": dit + decode + 1}

        reports = []
        for ours, theirs in (((4, 5), (8, 21)), ((1, 8), (3, 16)), ((2, 2), (2, 12))):
            reports += [({"seconds": seconds(*ours), "tiles": 1}, 2**30), (["peer", seconds(*theirs)], 2**31)]
        options = argparse.Namespace(bin=Path("bin"), grid=(1, 2, 2), layers=1, precision="fp32", threads=1, device="cpu")
        with (
            mock.patch("importlib.util.find_spec"),
            mock.patch.object(whole_model, "make_model"),
            mock.patch.object(whole_model, "run_for_json", side_effect=reports) as run,
            contextlib.redirect_stdout(io.StringIO()) as output,
        ):
            whole_model.compare_model(options)
        self.assertEqual([call.args[0] for call in run.call_args_list], [Path("bin/oasis-infer"), sys.executable] * 3)
        self.assertEqual(output.getvalue().splitlines()[-4:], [
            "| DiT (s) | 2.0 (1.0 to 4.0) | 3.0 (2.0 to 8.0) | 2.00 (1.00 to 3.00) |",
            "| Decoder (s) | 5.0 (2.0 to 8.0) | 16.0 (12.0 to 21.0) | 4.20 (2.00 to 6.00) |",
            "| Total (s) | 10.0 (5.0 to 10.0) | 20.0 (15.0 to 30.0) | 3.00 (2.00 to 3.00) |",
            "| Peak RSS (GiB) | 1.00 (1.00 to 1.00) | 2.00 (2.00 to 2.00) | 2.00 (2.00 to 2.00) |",
        ])

    def test_the_whole_model_has_the_stated_heads(self) -> None:
        heads = [head for layer in whole_model.head_map(30) for head in layer]
        self.assertEqual([heads.count(pattern) for pattern in ("global", "intra", "window")], [144, 72, 144])


if __name__ == "__main__":
    unittest.main()
