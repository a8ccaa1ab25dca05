"""How many compilers the builds run at once."""

import os
import shutil
import subprocess

from machine import REPOSITORY, MachineTest

GB = 10**9


class BuildJobs(MachineTest):
    def setUp(self) -> None:
        super().setUp()
        self.cache_tree("cuda")
        # Like the real nproc, this one prefers OMP_NUM_THREADS.
        (self.root / "bin/nproc").unlink()
        self.write({"bin/nproc": '#!/bin/sh\necho "${OMP_NUM_THREADS:-32}"', "proc/self/cgroup": "0::/"})
        (self.root / "bin/nproc").chmod(0o755)
        self.set_available(8)

    def write(self, files: dict[str, object]) -> None:
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(f"{text}\n")

    def set_available(self, gigabytes: float) -> None:
        self.write({"proc/meminfo": f"MemTotal: 999999999 kB\nMemAvailable: {int(gigabytes * GB / 1024)} kB"})

    def jobs(self, **variables: str) -> str:
        self.script("setup", 0, **variables)
        (jobs,) = self.calls("jobs")
        return jobs

    def test_the_ram_and_the_cpus_both_limit(self) -> None:
        for gigabytes, expected in {0.5: "1", 8: "3", 256: "32"}.items():
            self.set_available(gigabytes)
            self.assertEqual(self.jobs(OMP_NUM_THREADS="1"), expected)

    def test_the_users_count_is_kept(self) -> None:
        self.assertEqual(self.jobs(CMAKE_BUILD_PARALLEL_LEVEL="40"), "40")
        self.assertEqual(self.jobs(CMAKE_BUILD_PARALLEL_LEVEL=""), "3")
        for wrong in ["0", "many"]:
            self.assertIn("number above 0", self.script("setup", 1, CMAKE_BUILD_PARALLEL_LEVEL=wrong).stderr)
            self.assertEqual(self.calls("cmake"), [])

    def test_cgroup_v2_limits_of_ancestors_count_without_the_file_cache(self) -> None:
        self.set_available(256)
        self.write({"proc/self/cgroup": "0::/job/step", "cgroup/job/step/memory.max": "max", "cgroup/job/memory.max": 12 * GB})
        self.write({"cgroup/job/memory.current": 11 * GB, "cgroup/job/memory.stat": f"active_file {GB}\ninactive_file {7 * GB}"})
        self.assertEqual(self.jobs(), "4")
        self.write({"cgroup/job/step/memory.high": 6 * GB, "cgroup/cpu.max": "max 100000"})
        self.assertEqual(self.jobs(), "2")
        self.write({"cgroup/cpu.max": "50000 100000"})
        self.assertEqual(self.jobs(), "1")

    def test_cgroup_v1_in_a_container_that_sees_only_its_own_group(self) -> None:
        self.set_available(256)
        self.write({"proc/self/cgroup": "4:memory:/docker/1\n3:cpu,cpuacct:/docker/1\n0::/"})
        self.write({"cgroup/cpu/cpu.cfs_quota_us": -1, "cgroup/cpu/cpu.cfs_period_us": 100000})
        self.write({"cgroup/memory/memory.limit_in_bytes": 9223372036854771712, "cgroup/memory/memory.usage_in_bytes": 9 * GB})
        self.assertEqual(self.jobs(), "32")
        self.write({"cgroup/memory/memory.limit_in_bytes": 12 * GB, "cgroup/memory/memory.stat": f"total_inactive_file {6 * GB}"})
        self.assertEqual(self.jobs(), "4")
        self.write({"cgroup/cpu/cpu.cfs_quota_us": 300000})
        self.assertEqual(self.jobs(), "3")
        self.write({"cgroup/memory/memory.stat": f"hierarchical_memory_limit {4 * GB}"})
        self.assertEqual(self.jobs(), "1")

    def test_every_script_that_builds_is_limited(self) -> None:
        for command, builds in {"upscale in out": 1, "test": 2, "test --quick": 1, "gpu_check --build": 1}.items():
            self.script(command)
            self.assertEqual(self.calls("jobs"), ["3"] * builds, command)
        for command in ["package", "races"]:
            self.script(command, 1, FAKE_BUILD_FAILS="1")
            self.assertEqual(self.calls("jobs")[-1], "3", command)

    def test_so_are_the_tests(self) -> None:
        self.script("test --quick")
        self.assertTrue(self.calls("ctest")[-1].endswith(" -j 3"))

    def test_so_is_pip(self) -> None:
        (self.checkout / "python").mkdir()
        shutil.copy(REPOSITORY / "python/PipBuild.cmake", self.checkout / "python")
        keys = "install compiler version folder toolkit with_cuda architectures obstacle wants_cuda nccl_headers nccl_version".split()
        description = "{" + ", ".join(f'"{key}": ""' for key in keys) + "}"
        self.write({"bin/describe": f"#!/bin/sh\necho '{description}'", "checkout/unit.cpp": ""})
        (self.root / "bin/describe").chmod(0o755)
        project = "cmake_minimum_required(VERSION 3.25)\nproject(trial CXX)\ninclude(python/PipBuild.cmake)\n"
        self.write({"checkout/CMakeLists.txt": project + "add_library(unit unit.cpp)"})
        (self.root / "only").mkdir()
        (self.root / "bin/nproc").rename(self.root / "only/nproc")
        environment = os.environ | {"HOME": str(self.root), "PATH": f"{self.root}/only:{os.environ['PATH']}"}
        command = ["cmake", "-GNinja", "-S.", "-Bbuild", f"-DPython_EXECUTABLE={self.root}/bin/describe"]
        for level, depth in {"": 3, "9": 9}.items():
            variables = environment | {"CMAKE_BUILD_PARALLEL_LEVEL": level}
            subprocess.run(command, cwd=self.checkout, env=variables, check=True, stdout=subprocess.DEVNULL)
            self.assertIn(f"pool oasis_compilers\n  depth = {depth}\n", (self.checkout / "build/CMakeFiles/rules.ninja").read_text())
            self.assertIn("pool = oasis_compilers", (self.checkout / "build/build.ninja").read_text())
