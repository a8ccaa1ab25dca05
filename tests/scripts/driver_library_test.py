"""The CUDA version of the driver library decides whether scripts/setup builds for the GPU."""

from machine import MachineTest


class DriverLibrary(MachineTest):
    def setUp(self) -> None:
        super().setUp()
        self.cache_tree("cuda")
        self.install_driver("570.86.15", "9.0")
        self.environment["FAKE_GPU_NAME"] = "NVIDIA H100 80GB HBM3"

    def install_library(self, version: int, init_status: int = 0) -> None:
        source = f"int cuDriverGetVersion(int* v) {{ *v = {version}; return 0; }} int cuInit(int f) {{ return {init_status}; }}"
        self.compile(self.root / "compat/libcuda.so.1", source, "-shared", "-fPIC")
        self.environment["LD_LIBRARY_PATH"] = str(self.root / "compat")

    def why_not_cuda(self, **variables: str) -> str:
        said = self.script("setup", 0, **variables).stdout
        self.assertEqual(self.option("OASIS_WITH_CUDA"), "OFF")
        return said

    def test_the_compatibility_package_gives_a_cuda_build(self) -> None:
        self.install_library(13000)
        self.assertNotIn("too old", self.script("setup").stdout)
        self.assertEqual((self.option("OASIS_WITH_CUDA"), self.option("CMAKE_CUDA_ARCHITECTURES")), ("ON", "90"))

    def test_without_python_nvidia_smi_reports_the_library(self) -> None:
        self.assertIn("too old", self.why_not_cuda(FAKE_SMI_CUDA="12.8"))
        self.script("setup", FAKE_SMI_CUDA="13.0")
        self.assertEqual(self.option("OASIS_WITH_CUDA"), "ON")

    def test_only_a_data_centre_gpu_is_told_of_the_package(self) -> None:
        self.install_library(12080)
        self.assertRegex(self.why_not_cuda(), "570.86.15 is too old.*cuda-compat-13-0.*LD_LIBRARY_PATH")
        self.assertNotIn("compat", self.why_not_cuda(FAKE_GPU_NAME="NVIDIA GeForce RTX 4090"))

    def test_a_package_that_refuses_the_gpu_does_not_count(self) -> None:
        self.install_library(13000, init_status=804)
        self.assertIn("does not support this GPU or driver", self.why_not_cuda())

    def test_an_old_library_hides_a_new_driver(self) -> None:
        self.install_driver("580.65.06", "9.0")
        self.install_library(12040)
        self.assertRegex(self.why_not_cuda(), "only CUDA 12.4.*LD_LIBRARY_PATH")

    def test_upscale_offers_cuda_once_the_package_is_there(self) -> None:
        self.script("upscale in out")
        self.install_library(13000)
        self.assertIn("can run CUDA", self.script("upscale in out").stderr)
