"""What scripts/setup decides, downloads and says."""

from machine import MachineTest

CPU_WHEELS = ["torch", "nvidia-cuda-cupti", "nvidia-cuda-runtime"]


class ChoiceOfDevice(MachineTest):
    def assert_cpu_build(self, *reasons: str, **variables: str) -> None:
        said = self.script("setup", 0, **variables).stdout
        self.assertEqual(self.option("OASIS_WITH_CUDA"), "OFF")
        self.assertEqual(self.calls("download"), CPU_WHEELS)
        self.assertFalse((self.link / "torch/lib/libtorch_cuda.so").exists())
        for reason in reasons:
            self.assertIn(reason, said.partition("downloading")[0])

    def test_a_driver_is_enough(self) -> None:
        self.install_driver("580.65.06")
        self.script("setup")
        self.assertEqual(self.option("OASIS_WITH_CUDA"), "ON")
        self.assertEqual(self.option("CMAKE_CUDA_ARCHITECTURES"), "86")
        self.assertEqual(self.option("OASIS_LIBTORCH_DIR"), str(self.link))
        self.assertEqual(self.option("OASIS_CUDA_ROOT"), str(self.link / "nvidia/cu13"))
        for file in ["torch/lib/libtorch_cuda.so", "nvidia/cu13/bin/nvcc", "nvidia/cu13/lib64/libcudart.so"]:
            self.assertTrue((self.link / file).exists(), file)
        self.script("setup")
        self.assertEqual(self.calls("download"), [])

    def test_no_driver(self) -> None:
        self.assert_cpu_build("no NVIDIA driver", "580")

    def test_debians_driver(self) -> None:
        self.install_driver("550.163.01")
        self.assert_cpu_build("550.163.01 is too old", "580 or newer", "NVIDIA's repository", "CPU is used until")

    def test_a_driver_that_cannot_report_compute_capability(self) -> None:
        self.install_driver("470.256.02")
        self.assert_cpu_build("470.256.02 is too old")

    def test_a_driver_that_needs_a_reboot(self) -> None:
        self.install_driver("580.65.06")
        error = "Failed to initialize NVML: Driver/library version mismatch"
        self.assert_cpu_build(error, "reboot", FAKE_SMI_ERROR=error)

    def test_a_login_node_is_told_how_to_build_for_the_compute_nodes(self) -> None:
        self.install_driver("580.65.06")
        error = "NVIDIA-SMI has failed because it couldn't communicate with the NVIDIA driver."
        self.assert_cpu_build("login node", "OASIS_CUDA_ARCHITECTURES=", FAKE_SMI_ERROR=error)
        self.script("setup", FAKE_SMI_ERROR=error, OASIS_CUDA_ARCHITECTURES="80;90")
        self.assertEqual(self.option("OASIS_WITH_CUDA"), "ON")

    def test_wsl_keeps_nvidia_smi_outside_the_path(self) -> None:
        self.cache_tree("cuda")
        self.install_driver("580.65.06")
        (self.root / "wsl").mkdir()
        (self.root / "bin/nvidia-smi").rename(self.root / "wsl/nvidia-smi")
        script = self.checkout / "scripts/lib/gpu.sh"
        script.write_text(script.read_text().replace("/usr/lib/wsl/lib", f'"{self.root}/wsl"'))
        self.script("setup")
        self.assertEqual(self.option("CMAKE_CUDA_ARCHITECTURES"), "86")

    def test_pascal_is_not_told_to_upgrade_its_driver(self) -> None:
        self.install_driver("550.163.01", "6.1")
        self.assert_cpu_build("compute capability 6.1", "Turing")

    def test_cuda_can_be_turned_off(self) -> None:
        self.install_driver("580.65.06")
        self.assert_cpu_build("OASIS_WITH_CUDA=OFF", OASIS_WITH_CUDA="off")

    def test_architectures(self) -> None:
        self.cache_tree("cuda")
        for gpus, expected in {"7.5": "80", "12.0 8.9 8.9 6.1": "80;89;120", "13.0": "121"}.items():
            self.install_driver("1000.1", gpus)
            self.script("setup")
            self.assertEqual(self.option("CMAKE_CUDA_ARCHITECTURES"), expected)

    def test_named_architectures_mean_cuda_only_where_no_driver_speaks_against_it(self) -> None:
        self.cache_tree("cuda")
        self.script("setup", OASIS_CUDA_ARCHITECTURES="80;90")
        self.assertEqual((self.option("OASIS_WITH_CUDA"), self.option("CMAKE_CUDA_ARCHITECTURES")), ("ON", "80;90"))
        self.install_driver("579.99")
        self.script("setup", OASIS_CUDA_ARCHITECTURES="80;90")
        self.assertEqual(self.option("OASIS_WITH_CUDA"), "OFF")

    def test_cuda_can_be_forced_with_a_warning(self) -> None:
        self.cache_tree("cuda")
        self.install_driver("535.247.01")
        self.assertIn("535.247.01 is too old", self.script("setup", OASIS_WITH_CUDA="ON").stdout)
        self.assertEqual(self.option("OASIS_WITH_CUDA"), "ON")


class Targets(MachineTest):
    def built(self, command: str) -> tuple[str, str]:
        """Returns the targets of the build, and whether it is configured with tests."""
        self.script(command, FAKE_BARE="1")
        return self.calls("cmake")[-1].partition("--target ")[2], self.option("OASIS_WITH_TESTS")

    def test_the_default_is_the_programs_without_the_tests_packages(self) -> None:
        self.assertEqual(self.built("setup"), ("oasis_programs", "OFF"))
        self.assertNotIn("libgtest-dev", " ".join(self.calls("apt-get")))
        self.assertEqual(self.built("setup oasis-train oasis-infer-like"), ("oasis-train oasis-infer-like", "OFF"))

    def test_tests_are_built_only_on_request_and_stay_configured(self) -> None:
        self.assertEqual(self.built("setup --tests"), ("all", "ON"))
        self.assertIn("libgtest-dev", " ".join(self.calls("apt-get")))
        self.assertEqual(self.built("setup"), ("oasis_programs", "ON"))

    def test_a_test_can_be_named(self) -> None:
        self.assertEqual(self.built("setup oasis-infer nn_test"), ("oasis-infer nn_test", "ON"))


class Refusals(MachineTest):
    def test_arm_stops_before_any_download(self) -> None:
        said = self.script("setup", 1, FAKE_MACHINE="aarch64", FAKE_BARE="1").stderr
        self.assertRegex(said, "aarch64.*x86-64")
        self.assertEqual(self.calls("apt-get") + self.calls("download"), [])

    def test_an_unknown_value(self) -> None:
        self.assertIn("ON or OFF", self.script("setup", 1, OASIS_WITH_CUDA="maybe").stderr)

    def test_a_full_disk(self) -> None:
        self.install_driver("580.65.06")
        self.assertIn("OASIS_DEPS_DIR", self.script("setup", 1, FAKE_FREE_GB="3").stderr)
        self.assertEqual(self.calls("download"), [])


class Toolkit(MachineTest):
    def test_cuda_home_selects_it_and_cudnn_and_nccl_come_from_wheels(self) -> None:
        self.install_driver("580.65.06")
        toolkit = self.install_toolkit("13.1")
        self.script("setup", CUDA_HOME=toolkit + "/")
        self.assertEqual(self.option("OASIS_CUDA_ROOT"), toolkit)
        self.assertLess({"nvidia-cudnn-cu13", "nvidia-nccl-cu13"}, set(self.calls("download")))

    def test_cuda_12_is_passed_over_with_a_warning(self) -> None:
        self.cache_tree("cuda")
        self.install_driver("580.65.06")
        self.assertIn("not a CUDA 13 toolkit", self.script("setup", CUDA_HOME=self.install_toolkit("12.4")).stdout)
        self.assertEqual(self.option("OASIS_CUDA_ROOT"), str(self.link / "nvidia/cu13"))

    def test_an_existing_build_follows_a_change_of_toolkit(self) -> None:
        self.cache_tree("cuda")
        toolkit = self.install_toolkit("13.0")
        detected = self.checkout / "build/CMakeFiles/3.25.1/CMakeCUDACompiler.cmake"
        detected.parent.mkdir(parents=True)
        detected.write_text(f'set(CMAKE_CUDA_COMPILER "{toolkit}/bin/nvcc")\n')
        self.script("setup", OASIS_WITH_CUDA="ON", CUDA_HOME=toolkit)
        self.assertTrue(detected.exists())
        self.script("setup", OASIS_WITH_CUDA="ON")
        self.assertFalse(detected.exists())


class DependencyCache(MachineTest):
    def test_an_earlier_cpu_cache_is_used(self) -> None:
        self.cache_tree("without-cuda")
        self.script("setup")
        self.assertEqual(self.calls("download"), [])

    def test_an_earlier_toolkit_cache_is_completed_and_kept(self) -> None:
        self.cache_tree("beside-cuda-toolkit", "torch", "nvidia-cufile")
        self.script("setup --no-build", OASIS_WITH_CUDA="ON")
        self.assertEqual(self.link.resolve().name, "libtorch-2.11.0-cuda")
        self.assertIn("nvidia-nccl-cu13", self.calls("download"))
        self.assertNotIn("torch", self.calls("download"))
        self.assertTrue((self.deps / "libtorch-2.11.0-beside-cuda-toolkit/complete").exists())

    def test_a_cpu_build_leaves_cuda_to_the_other_builds(self) -> None:
        for kind in ["beside-cuda-toolkit", "cuda"]:
            self.link.unlink(missing_ok=True)
            self.cache_tree(kind)
            self.script("setup", OASIS_WITH_CUDA="OFF", CUDA_HOME=self.install_toolkit(f"13.{len(kind)}"))
            self.assertEqual((self.calls("download"), self.link.resolve().name), ([], f"libtorch-2.11.0-{kind}"))

    def test_an_interrupted_download_changes_nothing_and_resumes(self) -> None:
        self.cache_tree("without-cuda")
        said = self.script("setup", 1, OASIS_WITH_CUDA="ON", FAKE_UNREACHABLE="nvidia-nvvm").stderr
        self.assertIn("nvidia-nvvm", said)
        self.assertEqual(self.link.resolve().name, "libtorch-2.11.0-without-cuda")
        self.script("setup", OASIS_WITH_CUDA="ON")
        self.assertEqual(self.calls("download"), ["nvidia-nvvm"])
        self.assertEqual(list(self.deps.glob("**/*.whl")), [])
