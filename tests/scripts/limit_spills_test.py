"""scripts/lib/limit_spills, on what nvcc prints."""

import pathlib
import subprocess
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "scripts/lib/limit_spills"


def report(kernel: str, spilled: int) -> str:
    return (
        f"ptxas info    : Compiling entry function '{kernel}' for 'sm_86'\n"
        f"ptxas info    : Function properties for {kernel}\n"
        f"    64 bytes stack frame, {spilled} bytes spill stores, 48 bytes spill loads\n"
        "ptxas info    : Used 255 registers, used 1 barriers, 568 bytes cmem[0]\n"
    )


def compile_printing(text: str, status: int = 0) -> subprocess.CompletedProcess[str]:
    command = [str(SCRIPT), "sh", "-c", f'printf %s "$0" >&2; exit {status}', text]
    return subprocess.run(command, capture_output=True, text=True, check=False)


class LimitSpills(unittest.TestCase):
    def test_32_bytes_pass_and_only_other_messages_are_shown(self) -> None:
        result = compile_printing(report("a", 0) + "x.cu(3): warning: unused\n" + report("b", 32))
        self.assertEqual((result.returncode, result.stderr), (0, "x.cu(3): warning: unused\n"))

    def test_more_fail_and_the_kernel_is_named(self) -> None:
        result = compile_printing(report("a", 0) + report("b", 36) + report("c", 0))
        self.assertEqual(result.returncode, 1)
        self.assertEqual(result.stderr, "error: b spills 36 bytes for 'sm_86', and the limit is 32\n")

    def test_a_failed_compilation_stays_one(self) -> None:
        result = compile_printing("x.cu(3): error: no such type\n", status=2)
        self.assertEqual((result.returncode, result.stderr), (2, "x.cu(3): error: no such type\n"))
