"""scripts/gpu_check with stand-ins for the GPU's tools and for the programs."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]


class GpuCheck(unittest.TestCase):
    def check(self, values_script: str) -> Any:
        with tempfile.TemporaryDirectory() as name:
            folder = Path(name)
            shutil.copytree(ROOT / "scripts", folder / "scripts")
            programs = ("oasis-bench", "oasis-infer", "gpu_test", "kernels_device_test", "oasis_golden_test")
            files = {f"build-gpu/bin/{program}": "#!/bin/sh\n" for program in programs} | {
                "tools/nvidia-smi": "#!/bin/sh\necho 'Some GPU, 580.1'\n",
                "tools/compute-sanitizer": '#!/bin/sh\necho "$2 $5" >> sanitized\n',
                "tests/mock_cuda/values/compare.py": values_script,
            }
            for path, text in files.items():
                (folder / path).parent.mkdir(parents=True, exist_ok=True)
                (folder / path).write_text(text)
                (folder / path).chmod(0o755)
            environment = os.environ | {"PATH": f"{folder / 'tools'}:{os.environ['PATH']}"}
            done = subprocess.run([folder / "scripts/gpu_check"], env=environment, capture_output=True, check=False)
            return done.returncode, (folder / "gpu-results/report.txt").read_text(), (folder / "sanitized").read_text()

    def test_the_self_check_of_every_kernel_meets_the_sanitizer(self) -> None:
        status, report, sanitized = self.check("import sys; assert '--real' in sys.argv")
        self.assertEqual(status, 0, report)
        self.assertRegex(report, "passed: .* values .*racecheck-self-check\nfailed: nothing")
        self.assertIn("memcheck build-gpu/bin/gpu_test", sanitized)
        self.assertIn("racecheck build-gpu/bin/gpu_test", sanitized)

    def test_a_wrong_value_is_in_the_short_report(self) -> None:
        status, report, _ = self.check("print('FAIL wan rms=9\\n' + 'noise\\n' * 100); exit(1)")
        self.assertEqual(status, 1)
        for part in ("Some GPU, 580.1", "failed: values", "FAIL wan rms=9"):
            self.assertIn(part, report)
        self.assertLess(len(report.splitlines()), 25)


if __name__ == "__main__":
    unittest.main()
