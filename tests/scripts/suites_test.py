"""Which builds scripts/test makes, and which tests it runs."""

import shutil

from machine import MachineTest


class Suites(MachineTest):
    def suites(self) -> list[str]:
        return [call.partition(" --output")[0] for call in self.calls("ctest") if " -N" not in call]

    def test_a_toolkit_adds_the_cuda_build_with_the_same_libtorch(self) -> None:
        self.script("test", CUDA_HOME=self.install_toolkit("13.0"), OASIS_WARNINGS_AS_ERRORS="ON")
        self.assertEqual(self.suites(), ["--test-dir build-gpu -L mock_cuda", "--test-dir build"])
        self.assertEqual(self.calls("download").count("torch"), 1)
        self.assertEqual(self.option("OASIS_WITH_CUDA"), "OFF")
        self.assertEqual(self.option("CMAKE_CUDA_ARCHITECTURES", "build-gpu"), "86")
        self.assertEqual(self.option("OASIS_WITH_MEDIA", "build-gpu"), "ON")
        for shared_by_ccache in ["OASIS_LIBTORCH_DIR", "OASIS_WARNINGS_AS_ERRORS"]:
            self.assertEqual(self.option(shared_by_ccache), self.option(shared_by_ccache, "build-gpu"))

    def test_leaving_cuda_out_is_said(self) -> None:
        self.assertIn("CUDA build is not tested", self.script("test", OASIS_TEST_CUDA="OFF").stdout)
        self.assertEqual(self.suites(), ["--test-dir build"])

    def test_torch_for_python_is_installed_once_unless_left_out(self) -> None:
        self.assertIn("Python package is not tested", self.script("test", OASIS_TEST_CUDA="OFF", OASIS_TEST_PYTHON="OFF").stdout)
        self.assertEqual(self.calls("install"), [])
        self.script("test", 1, OASIS_TEST_CUDA="OFF", FAKE_UNREACHABLE="pytest")
        self.script("test", OASIS_TEST_CUDA="OFF")
        self.assertLess({"torch", "pytest", "nvidia-cudnn-cu13"}, set(self.calls("install")))
        self.script("test", OASIS_TEST_CUDA="OFF")
        self.assertEqual(self.calls("install"), [])

    def test_torch_for_python_shares_the_cuda_tree_of_an_earlier_setup(self) -> None:
        self.cache_tree("cuda")
        self.script("test")
        self.assertEqual([name for name in self.calls("install") if name.startswith(("torch", "nvidia"))], ["torch"])
        (shared,) = self.deps.glob("python-*/nvidia")
        self.assertEqual(shared.resolve(), self.deps / "libtorch-2.11.0-cuda/nvidia")

    def test_with_a_gpu_there_is_one_build(self) -> None:
        self.cache_tree("cuda")
        self.install_driver("580.65.06")
        self.script("test")
        self.assertEqual(self.suites(), ["--test-dir build"])

    def test_either_suite_can_fail_and_both_run(self) -> None:
        self.cache_tree("cuda")
        for suite in ["build", "build-gpu"]:
            self.script("test", 1, FAKE_FAILING_SUITE=suite)
            self.assertEqual(len(self.suites()), 2)

    def test_arguments_must_select_something(self) -> None:
        self.cache_tree("cuda")
        self.script("test -R golden", FAKE_MATCHES="build")
        self.assertEqual(self.suites(), ["--test-dir build"])
        self.assertIn("no test matches", self.script("test -R nothing", 1).stderr)

    def test_quick_needs_only_the_default_downloads_and_says_what_it_left_out(self) -> None:
        self.script("setup --tests", FAKE_BARE="1")
        default = self.calls("download"), self.calls("apt-get")
        shutil.rmtree(self.deps)
        shutil.rmtree(self.checkout / "build")
        said = self.script("test --quick", FAKE_BARE="1", CUDA_HOME=self.install_toolkit("13.0"), OASIS_TEST_CUDA="ON").stdout
        self.assertEqual((self.calls("download"), self.calls("apt-get")), default)
        self.assertEqual(self.calls("install"), [])
        self.assertEqual(self.suites(), ["--test-dir build -C quick -L quick"])
        self.assertEqual(self.option("OASIS_WITH_CUDA"), "OFF")
        self.assertFalse((self.checkout / "build-gpu").exists())
        self.assertIn("left out the installation, mock GPU, browser, Python and kill tests", said.splitlines()[-1])

    def test_quick_leaves_a_gpu_build_as_it_is(self) -> None:
        self.cache_tree("cuda")
        self.install_driver("580.65.06")
        self.script("setup")
        self.script("test --quick")
        self.assertEqual(self.suites(), ["--test-dir build-cpu -C quick -L quick"])
        self.assertEqual([self.option("OASIS_WITH_CUDA", build) for build in ("build", "build-cpu")], ["ON", "OFF"])

    def test_quick_does_not_decline_a_later_gpu_build(self) -> None:
        self.install_driver("580.65.06")
        self.script("test --quick")
        self.assertEqual(self.option("OASIS_WITH_CUDA"), "OFF")
        self.assertFalse((self.checkout / "build/cuda-declined").exists())

    def test_quick_passes_on_arguments_and_failures(self) -> None:
        self.script("test -R golden --quick", FAKE_MATCHES="build")
        self.assertTrue(self.calls("ctest")[-1].endswith(" -R golden"))
        self.script("test --quick", 1, FAKE_FAILING_SUITE="build")
        self.script("test --quick", 1, FAKE_BUILD_FAILS="1")
        self.assertEqual(self.suites(), [])

    def test_help_builds_nothing(self) -> None:
        self.assertIn("scripts/test --quick", self.script("test --help").stdout)
        self.assertEqual(self.calls("cmake"), [])

    def test_it_ends_with_the_counts_and_the_reasons_for_skipping(self) -> None:
        skipped = '<testcase classname="Gpu" name="{}"><skipped message="/a b/x.cpp:23&#x0A;no GPU here"/></testcase>'
        reports = {
            "nn_test.0.xml": '<testcase classname="A" name="One"/>' + skipped.format("Fast"),
            "nn_test.1.xml": '<testcase classname="A" name="Two"/>' + skipped.format("Wide"),
            "late_crash.0.xml": '<testcase classname="B" name="DISABLED_Old" status="notrun"/>',
            "ctest.junit": '<testcase name="nn_test.0"/><testcase name="nn_test.1"/><testcase name="docs"/>'
            '<testcase name="crash.0"><failure/></testcase><testcase name="late_crash.0"><failure/></testcase>',
        }
        (self.root / "reports").mkdir()
        for name, cases in reports.items():
            (self.root / "reports" / name).write_text(f"<testsuite>{cases}</testsuite>")
        result = self.script("test", OASIS_TEST_CUDA="OFF", FAKE_REPORTS=str(self.root / "reports"))
        self.assertEqual(
            result.stdout.splitlines()[-4:],
            [
                "3 cases passed, 3 skipped, 2 failed",
                "  1 skipped: disabled (B.DISABLED_Old)",
                "  2 skipped: no GPU here (Gpu.Fast, Gpu.Wide)",
                "  2 failed: crash.0, late_crash.0",
            ],
        )
        self.assertIn("0 cases passed", self.script("test", OASIS_TEST_CUDA="OFF").stdout, "old reports do not count")

    def test_it_names_the_twenty_slowest_cases(self) -> None:
        (self.root / "reports").mkdir()
        cases = "".join(f'<testcase classname="A" name="Takes{n}" time="{n}"/>' for n in range(30))
        (self.root / "reports/nn_test.0.xml").write_text(f"<testsuite>{cases}</testsuite>")
        whole = '<testcase name="nn_test.0" time="435"/><testcase name="install" time="20.5"/>'
        (self.root / "reports/ctest.junit").write_text(f"<testsuite>{whole}</testsuite>")
        said = self.script("test", OASIS_TEST_CUDA="OFF", FAKE_REPORTS=str(self.root / "reports")).stdout
        named = [line.split()[-1] for line in said.partition("20 slowest cases:\n")[2].splitlines()[:-1]]
        self.assertEqual(named, [f"A.Takes{n}" for n in range(29, 20, -1)] + ["install"] + [f"A.Takes{n}" for n in range(20, 10, -1)])
