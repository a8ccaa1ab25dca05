"""When scripts/upscale builds, and how it offers the CUDA build."""

import os
import pty
import subprocess

from machine import MachineTest

ON_CPU = "oasis-infer with libtorch_cpu.so: in out\n"
ON_GPU = "oasis-infer with libtorch_cuda.so: in out\n"


class AfterADriverUpgrade(MachineTest):
    def setUp(self) -> None:
        super().setUp()
        self.cache_tree("cuda")
        self.install_driver("550.163.01")
        self.first = self.script("upscale in out")
        self.install_driver("580.65.06")

    def in_terminal(self, typed: str, shell: str = '"$0" in out', **variables: str) -> str:
        """Runs scripts/upscale as a job of a shell that has a terminal; returns its standard output."""
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, typed.encode())
        # A session leader acquires the first terminal that it opens.
        command = f"exec < {os.ttyname(terminal)} 2> {os.ttyname(terminal)}; set -m; {shell}"
        return subprocess.run(
            ["bash", "-c", command, str(self.checkout / "scripts/upscale")],
            env={**self.environment, **variables},
            start_new_session=True,
            stdout=subprocess.PIPE,
            text=True,
            timeout=50,  # shorter than the script's own wait for an answer
        ).stdout

    def test_the_first_run_explained_itself_on_standard_error(self) -> None:
        self.assertEqual(self.first.stdout, ON_CPU)
        self.assertIn("550.163.01 is too old", self.first.stderr)

    def test_without_a_terminal_it_names_the_command_and_continues(self) -> None:
        result = self.script("upscale in out")
        self.assertEqual(result.stdout, ON_CPU)
        self.assertRegex(result.stderr, "(?s)580.65.06.*scripts/setup oasis-infer")

    def test_a_background_job_is_not_asked(self) -> None:
        self.assertEqual(self.in_terminal("y\n", '"$0" in out & wait $!'), ON_CPU)

    def test_yes_rebuilds_every_program_once(self) -> None:
        self.script("upscale --like x --device cpu")
        self.assertEqual(self.in_terminal("\n"), ON_GPU)
        self.assertIn("libtorch_cuda.so", (self.checkout / "build/bin/oasis-infer-like").read_text())
        self.assertEqual(self.script("upscale in out").stderr, "")

    def test_no_holds_until_the_next_driver(self) -> None:
        self.assertEqual(self.in_terminal("n\n"), ON_CPU)
        self.assertEqual(self.in_terminal("y\n"), ON_CPU)
        self.install_driver("590.44.01")
        self.assertEqual(self.in_terminal("y\n"), ON_GPU)

    def test_a_failed_build_is_offered_again(self) -> None:
        self.assertEqual(self.in_terminal("y\n", FAKE_BUILD_FAILS="1"), "")
        self.assertEqual(self.in_terminal("y\n"), ON_GPU)

    def test_the_environment_answers_in_advance(self) -> None:
        self.assertEqual(self.script("upscale in out", OASIS_WITH_CUDA="OFF").stderr, "")
        self.assertEqual(self.script("upscale in out", OASIS_WITH_CUDA="ON").stdout, ON_GPU)

    def test_who_chose_the_cpu_is_not_asked(self) -> None:
        self.assertEqual(self.script("upscale in out --device=cpu").stderr, "")
        self.script("setup oasis-infer", OASIS_WITH_CUDA="OFF")
        self.assertEqual(self.script("upscale in out").stderr, "")

    def test_a_missing_program_does_not_switch_the_build(self) -> None:
        self.script("upscale in out --like x")
        self.assertEqual(self.option("OASIS_WITH_CUDA"), "OFF")
