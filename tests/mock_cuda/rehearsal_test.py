"""Parts of the rehearsal of scripts/gpu_check. The argument is the CUDA build."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
BUILD = Path(sys.argv.pop(1))


class Rehearsal(unittest.TestCase):
    def fails(self, *command: str | Path, **variables: str) -> str:
        variables |= {"PATH": f"{HERE / 'stand_ins'}:{os.environ['PATH']}", "MOCK_CUDA_DIR": str(BUILD / "mock_cuda"),
                      "CUDA_VISIBLE_DEVICES": "0"}
        done = subprocess.run([*command, "--build", BUILD], env=os.environ | variables, capture_output=True, text=True)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        return done.stdout

    def test_on_a_t4_only_the_kernel_with_a_planted_fault_fails(self) -> None:
        out = self.enterContext(tempfile.TemporaryDirectory())
        report = self.fails(HERE / "rehearse_check", "t4", out, "self-check", MOCK_VALUES_DROP="window_forward_plain")
        for text in ("MOCKED", "failed: self-check\n", "replaced window_attention after"):
            self.assertIn(text, report)

    def test_a_second_process_finds_the_ballast_and_its_own_context_taken(self) -> None:
        ballast = [sys.executable, "-S", str(HERE.parents[1] / "scripts/checks/ballast.py")]
        done = subprocess.run([HERE / "run", "h200", *ballast, "24", *ballast, "99", "true"], capture_output=True, text=True,
                              env=os.environ | {"MOCK_CUDA_DIR": str(BUILD / "mock_cuda")})
        self.assertRegex(done.stdout, r"^ballast: 23.5 GB .*\nballast: 24.0 GB ", done.stderr)

    def test_a_wrong_value_is_compared_again_without_our_kernels(self) -> None:
        output = self.fails(HERE / "values/compare.py", "tiny-t4", MOCK_VALUES_DROP="gated_residual")
        self.assertRegex(output, r"FAIL tiny-t4 .*wanted rms<0.02; without our kernels: max=\S+ rms=\S+\n")

    def test_a_training_that_updates_nothing_fails(self) -> None:
        output = self.fails(HERE / "values/compare.py", "pretrain-decoder", MOCK_VALUES_DROP="_fused_adamw_")
        self.assertRegex(output, r"FAIL pretrain-decoder .* noise=\S+ \(.* decoder\.\S+, off by 1\); wanted noise<10; two seeds failed")

    def test_with_an_old_driver_the_cpu_is_not_compared_with_itself(self) -> None:
        output = self.fails(HERE / "run", "t4", sys.executable, HERE / "values/compare.py", "--real", "bicubic",
                            MOCK_CUDA_DRIVER_CUDA="12080", MOCK_DRIVER="570.86")
        self.assertRegex(output, "FAIL bicubic .* error: ")


if __name__ == "__main__":
    unittest.main()
