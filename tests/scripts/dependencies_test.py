"""Where scripts/setup takes the compiler and the libraries from."""

import os
import subprocess

from machine import REPOSITORY, MachineTest

NO_ROOT = {"FAKE_BARE": "1", "FAKE_USER": "1000"}


class ChoiceOfSource(MachineTest):
    def setUp(self) -> None:
        super().setUp()
        self.cache_tree("cuda")
        self.install("micromamba")

    def source(self, **variables: str) -> str:
        (self.checkout / "build/conda-prefix").unlink(missing_ok=True)
        said = self.script("setup", 0, **variables).stdout
        self.assertEqual("conda-forge" in said, "-conda-" in self.option("CMAKE_CXX_COMPILER"))
        return said.partition("dependencies: ")[2].splitlines()[0]

    def test_apt_is_preferred(self) -> None:
        self.assertIn("system", self.source(FAKE_BARE="1"))
        self.assertIn("system", self.source(FAKE_USER="1000"))
        self.install("sudo")
        self.assertIn("system", self.source(**NO_ROOT, FAKE_GROUPS="users sudo"))

    def test_conda_forge_serves_where_apt_cannot(self) -> None:
        self.assertRegex(self.source(**NO_ROOT), "conda-forge.*needs root")
        self.install("sudo")
        self.assertRegex(self.source(**NO_ROOT), "conda-forge.*needs root")
        self.assertRegex(self.source(FAKE_GLIBC="2.35"), "conda-forge.*older")
        self.assertRegex(self.source(FAKE_GLIBC="2.42", OASIS_WITH_CUDA="ON"), "conda-forge.*nvcc")
        self.assertIn("system", self.source(FAKE_GLIBC="2.41", OASIS_WITH_CUDA="ON"))
        self.assertIn("system", self.source(FAKE_GLIBC="2.43"))
        (self.root / "bin/dpkg-query").unlink()
        self.assertRegex(self.source(), "conda-forge.*not Debian")

    def test_the_variable_overrides_and_the_build_follows(self) -> None:
        self.assertIn("OASIS_DEPS=conda", self.source(OASIS_DEPS="conda"))
        self.assertIn("uses it already", self.script("setup").stdout)
        self.assertNotIn("--fresh", self.calls("cmake")[0])
        self.assertIn("OASIS_DEPS=system", self.source(OASIS_DEPS="system", FAKE_GLIBC="2.31"))
        self.assertIn("--fresh", self.calls("cmake")[0])
        self.assertIn("system or conda", self.script("setup", 1, OASIS_DEPS="pip").stderr)

    def test_libheifs_plugins_are_installed_after_debian_12(self) -> None:
        for glibc, expected in {"2.36": False, "2.41": True}.items():
            self.source(FAKE_BARE="1", FAKE_GLIBC=glibc)
            self.assertEqual("libheif-plugin-libde265" in self.calls("apt-get")[-1], expected)


class CondaForge(MachineTest):
    def test_with_neither_source_nothing_is_downloaded(self) -> None:
        self.assertRegex(self.script("setup", 1, **NO_ROOT).stderr, "needs root.*Miniforge")
        self.assertIn("glibc 2.28", self.script("setup", 1, FAKE_GLIBC="2.17").stderr)
        self.assertEqual(self.calls("download") + self.calls("apt-get"), [])

    def test_the_environment_is_private_and_from_one_channel(self) -> None:
        self.install("conda")
        self.assertIn("again", self.script("setup", 1, **NO_ROOT, FAKE_CONDA_FAILS="1").stderr)
        self.script("setup", 0, **NO_ROOT)
        (call,) = self.calls("conda")
        for words in [f"-p {self.deps}/conda-", "--override-channels -c conda-forge gxx_linux-64", "sysroot_linux-64=2.28"]:
            self.assertIn(words, call)

    def test_a_compute_node_neither_builds_nor_downloads(self) -> None:
        self.install("micromamba")
        self.script("setup oasis-infer", 0, **NO_ROOT, OASIS_CUDA_ARCHITECTURES="80;90")
        (self.root / "bin/micromamba").unlink()
        self.install_driver("580.65.06", "9.0")
        self.assertIn("libtorch_cuda.so", self.script("upscale in out", 0, **NO_ROOT).stdout)
        self.assertEqual(self.log.read_text(), "")
        self.script("setup oasis-infer", 0, **NO_ROOT)
        self.assertEqual((self.calls("download"), self.option("CMAKE_CUDA_ARCHITECTURES")), ([], "80;90"))


class MissingRequirements(MachineTest):
    def problems(self, command: str, **variables: str) -> list[str]:
        said = self.script(command, 1, **variables).stderr
        self.assertEqual(self.calls("download") + self.calls("apt-get") + self.calls("conda"), [])
        return said.split("\n  - ")[1:]

    def test_one_message_names_conda_the_disk_and_the_driver(self) -> None:
        self.install_driver("570.86.15", "9.0")
        for command, gigabytes in {"setup": 4, "setup --require-gpu": 9}.items():
            conda, disk, driver = self.problems(command, FAKE_GLIBC="2.35", FAKE_FREE_GB="3", FAKE_GPU_NAME="NVIDIA H100")
            self.assertIn("Miniforge", conda)
            self.assertIn(f"need {gigabytes} GB", disk)
            self.assertRegex(driver, "too old.*conda-forge's cuda-compat")

    def test_the_disk_must_hold_all_that_is_not_installed_yet(self) -> None:
        self.install("conda")
        self.install_driver("580.65.06")
        self.assertEqual(len(self.problems("setup", **NO_ROOT, FAKE_FREE_GB="8")), 1)
        self.script("setup --require-gpu", 0, **NO_ROOT, FAKE_FREE_GB="9")
        self.script("setup --require-gpu --keep-device", 0, **NO_ROOT, FAKE_FREE_GB="0")

    def test_a_required_gpu_is_never_replaced_by_the_cpu(self) -> None:
        self.assertIn("no NVIDIA driver", self.problems("setup --require-gpu")[0])
        self.install_driver("580.65.06")
        self.assertIn("OASIS_WITH_CUDA", self.problems("setup --require-gpu", OASIS_WITH_CUDA="OFF")[0])


class TheUsersEnvironment(MachineTest):
    def setUp(self) -> None:
        super().setUp()
        self.active = self.root / "active"
        for folder in ["bin", "conda-meta", "lib/cmake/fmt"]:
            (self.active / folder).mkdir(parents=True)

    def test_the_scripts_leave_it(self) -> None:
        path = self.environment["PATH"]
        self.script("setup", PATH=f"{self.active}/bin:{path}", LDFLAGS=f"-L{self.active}/lib", CXX="x86_64-conda-linux-gnu-c++")
        self.assertEqual([self.option(name) for name in ["PATH", "LDFLAGS", "CMAKE_CXX_COMPILER"]], [path, "", "/usr/bin/c++"])

    def test_cmake_takes_packages_only_from_the_environment_of_its_compiler(self) -> None:
        (self.active / "lib/cmake/fmt/fmt-config.cmake").touch()
        (self.root / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 3.25)\nproject(trial NONE)\n"
            f'include("{REPOSITORY}/cmake/Conda.cmake")\nfind_package(fmt CONFIG NO_CMAKE_SYSTEM_PATH QUIET)\n'
        )
        for build, compiler, found in [("system", "/usr/bin/c++", False), ("conda", f"{self.active}/bin/c++", True)]:
            command = ["cmake", "-G", "Ninja", f"-S{self.root}", f"-B{self.checkout / build}", f"-DCMAKE_CXX_COMPILER={compiler}"]
            subprocess.run(command, env={"PATH": f"{self.active}/bin:{os.environ['PATH']}"}, check=True, capture_output=True)
            self.assertEqual(self.option("fmt_DIR", build).startswith(str(self.active)), found)

    def test_a_python_without_pip_is_not_used_for_downloads(self) -> None:
        (self.active / "bin/python3").symlink_to("/bin/false")
        command = ["/bin/bash", "-c", ". scripts/lib/common.sh; python_with_pip"]
        chosen = subprocess.check_output(command, cwd=self.checkout, env={"PATH": f"{self.active}/bin"}, text=True)
        self.assertEqual(chosen, "/usr/bin/python3\n")
