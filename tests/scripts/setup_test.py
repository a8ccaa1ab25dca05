"""What scripts/setup decides, downloads and says."""

import subprocess

from machine import REPOSITORY, MachineTest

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

    def test_apt_waits_for_automatic_updates(self) -> None:
        self.built("setup")
        self.assertRegex(self.calls("apt-get")[-1], "^install .*-o DPkg::Lock::Timeout=300 ")

    def test_a_test_can_be_named(self) -> None:
        self.assertEqual(self.built("setup oasis-infer nn_test"), ("oasis-infer nn_test", "ON"))


class Arm(MachineTest):
    def setUp(self) -> None:
        super().setUp()
        self.environment["FAKE_MACHINE"] = "aarch64"

    def test_a_dgx_spark_gets_arm_wheels_and_its_kernels(self) -> None:
        self.install_driver("580.95.05", "12.1")
        self.script("setup")
        self.assertEqual((self.option("OASIS_WITH_CUDA"), self.option("CMAKE_CUDA_ARCHITECTURES")), ("ON", "121"))
        downloads = [call for call in self.calls("python3") if "pip download" in call]
        self.assertEqual(len(downloads), 20)
        for call in downloads:
            self.assertIn("--platform=manylinux_2_28_aarch64", call)
            self.assertNotIn("x86_64", call)

    def test_each_of_those_wheels_has_a_hash_per_architecture(self) -> None:
        pins = (self.checkout / "scripts/requirements.txt").read_text().partition("# section: test-weights")[0]
        self.assertEqual({len(set(line.split()[1:])) for line in pins.splitlines() if "==" in line}, {2})

    def test_conda_supplies_the_arm_compiler(self) -> None:
        self.install("conda")
        self.script("setup", OASIS_DEPS="conda")
        self.assertIn("gxx_linux-aarch64=14 sysroot_linux-aarch64=2.28", self.calls("conda")[0])
        self.assertTrue(self.option("CMAKE_CXX_COMPILER").endswith("/aarch64-conda-linux-gnu-g++"))

    def test_a_cache_that_another_architecture_filled_is_refused(self) -> None:
        self.script("setup")
        for elf_machine, own, other in [(62, "x86_64", "aarch64"), (183, "aarch64", "x86_64")]:
            (self.link / "torch/lib/libc10.so").write_bytes(bytes(18) + bytes([elf_machine, 0]))
            self.script("setup", FAKE_MACHINE=own)
            self.assertRegex(self.script("setup", 1, FAKE_MACHINE=other).stderr, "another CPU architecture.*OASIS_DEPS_DIR")


class Refusals(MachineTest):
    def assert_refused(self, reason: str, **variables: str) -> None:
        for command in ["setup", "upscale in out", "package"]:
            self.assertRegex(self.script(command, 1, FAKE_BARE="1", **variables).stderr, reason)
            self.assertEqual(self.calls("apt-get") + self.calls("download"), [])

    def test_other_architectures_and_macos_stop_before_any_download(self) -> None:
        for machine in ["armv7l", "ppc64le", "riscv64"]:
            self.assert_refused(f"{machine}.*x86-64 or 64-bit ARM", FAKE_MACHINE=machine)
        for machine in ["arm64", "x86_64"]:
            self.assert_refused("macOS.*virtual machine", FAKE_SYSTEM="Darwin", FAKE_MACHINE=machine)

    def test_a_jetson(self) -> None:
        (self.root / "nv_tegra_release").touch()
        script = self.checkout / "scripts/lib/common.sh"
        script.write_text(script.read_text().replace("/etc/nv_tegra", f'"{self.root}"/nv_tegra'))
        self.assert_refused("Jetson", FAKE_MACHINE="aarch64")

    def test_cmake_refuses_the_same_machines(self) -> None:
        (self.root / "jetson/etc").mkdir(parents=True)
        (self.root / "jetson/etc/nv_tegra_release").touch()
        for system, processor, root, reason in [
            ("Linux", "x86_64", "other", ""), ("Linux", "aarch64", "other", ""), ("Linux", "aarch64", "jetson", "Jetson"),
            ("Darwin", "arm64", "other", "macOS"), ("Linux", "ppc64le", "other", "ppc64le"),
        ]:
            command = ["cmake", f"-DCMAKE_SYSTEM_NAME={system}", f"-DCMAKE_SYSTEM_PROCESSOR={processor}",
                       f"-DCMAKE_SYSROOT={self.root / root}", "-P", str(REPOSITORY / "cmake/SupportedPlatform.cmake")]
            result = subprocess.run(command, capture_output=True, text=True)
            self.assertEqual(result.returncode != 0, bool(reason), result.stderr)
            self.assertIn(reason, result.stderr)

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

    def test_a_cpu_build_leaves_cuda_to_the_other_builds(self) -> None:
        self.cache_tree("cuda")
        self.script("setup", OASIS_WITH_CUDA="OFF", CUDA_HOME=self.install_toolkit("13.4"))
        self.assertEqual((self.calls("download"), self.link.resolve().name), ([], "libtorch-2.11.0-cuda"))

    def test_an_interrupted_download_changes_nothing_and_resumes(self) -> None:
        self.cache_tree("without-cuda")
        said = self.script("setup", 1, OASIS_WITH_CUDA="ON", FAKE_UNREACHABLE="nvidia-nvvm").stderr
        self.assertIn("nvidia-nvvm", said)
        self.assertEqual(self.link.resolve().name, "libtorch-2.11.0-without-cuda")
        self.script("setup", OASIS_WITH_CUDA="ON")
        self.assertEqual(self.calls("download"), ["nvidia-nvvm"])
        self.assertEqual(list(self.deps.glob("**/*.whl")), [])
