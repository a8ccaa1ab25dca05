"""scripts/upscale after the checkout has changed, or the program's libraries are gone."""

import os
import shutil
import subprocess
import zipfile
from pathlib import Path

from machine import MachineTest

RESULT = "oasis-infer with libtorch_cpu.so: in out\n"


class BuiltCheckout(MachineTest):
    def setUp(self) -> None:
        super().setUp()
        self.source = self.write("src/core/deep/file.cpp", "first")
        self.script("upscale in out")

    def write(self, name: str, text: str) -> Path:
        path = self.checkout / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def rebuilds(self, command: str = "upscale in out", **variables: str) -> bool:
        self.assertTrue(self.script(command, 0, **variables).stdout.startswith(RESULT.rstrip()))
        return bool(self.calls("jobs"))

    def make_read_only(self) -> None:
        """Root may write anywhere, so the shell's test for write access is replaced."""
        self.environment["BASH_ENV"] = str(self.root / "read_only.sh")
        (self.root / "read_only.sh").write_text('[() { builtin [ "$1" != -w ] && builtin [ "$@"; }\n')


class ChangedSources(BuiltCheckout):
    def test_with_nothing_to_do_nothing_runs_and_nothing_is_written(self) -> None:
        self.write("docs/page.md", "not a source")
        os.utime(self.source, (2**32, 2**32))
        before = {path: path.stat().st_mtime_ns for path in self.checkout.rglob("*")}
        result = self.script("upscale in out")
        self.assertEqual((result.stdout, result.stderr, self.log.read_text()), (RESULT, "", ""))
        self.assertEqual({path: path.stat().st_mtime_ns for path in self.checkout.rglob("*")}, before)

    def test_a_changed_added_or_deleted_file_rebuilds_once(self) -> None:
        for name in ["src/core/deep/file.cpp", "include/new.h", "kernels/new.cu", "CMakeLists.txt", "environment.yml"]:
            self.write(name, "second")
            self.assertEqual([self.rebuilds(), self.rebuilds()], [True, False], name)
        self.source.unlink()
        self.assertTrue(self.rebuilds())

    def test_a_file_from_an_archive_gets_a_timestamp_that_ninja_notices(self) -> None:
        self.source.write_text("other")
        os.utime(self.source, (1000, 1000))
        self.assertTrue(self.rebuilds())
        self.assertGreater(self.source.stat().st_mtime, 1000)

    def test_each_program_has_its_own_state(self) -> None:
        self.script("upscale in out --like x")
        self.source.write_text("second")
        self.script("setup oasis-train")
        self.assertTrue(self.rebuilds())
        self.assertEqual([self.rebuilds("upscale in out --like x") for _ in range(2)], [True, False])

    def test_a_failed_build_does_not_run_the_old_program(self) -> None:
        self.source.write_text("second")
        result = self.script("upscale in out", 1, FAKE_BUILD_FAILS="1")
        self.assertEqual(result.stdout, "")
        self.assertIn("build/bin/oasis-infer directly", result.stderr)
        self.assertTrue(self.rebuilds())

    def test_a_build_without_a_record_is_judged_by_timestamps(self) -> None:
        shutil.rmtree(self.checkout / "build/sources", ignore_errors=True)
        self.assertFalse(self.rebuilds())
        os.utime(self.checkout / "build/bin/oasis-infer", (1000, 1000))
        self.assertEqual([self.rebuilds(), self.rebuilds()], [True, False])

    def test_the_settings_of_the_build_are_kept(self) -> None:
        toolkit = self.install_toolkit("13.0")
        variables = {"OASIS_WARNINGS_AS_ERRORS": "ON", "OASIS_DEPS_DIR": str(self.root / "volume"), "CUDA_HOME": toolkit}
        self.script("setup oasis-infer", 0, OASIS_CUDA_ARCHITECTURES="80;90", **variables)
        cache = (self.checkout / "build/CMakeCache.txt").read_text()
        self.source.write_text("second")
        self.script("upscale in out")
        self.assertEqual((len(self.calls("jobs")), self.calls("download")), (1, []))
        self.assertEqual((self.checkout / "build/CMakeCache.txt").read_text(), cache)

    def test_a_moved_checkout_is_configured_from_scratch(self) -> None:
        self.checkout = self.checkout.rename(self.root / "moved")
        self.assertFalse(self.rebuilds())
        self.write("src/new.cpp", "")
        self.assertTrue(self.rebuilds())
        self.assertIn("--fresh", self.calls("cmake")[0])

    def test_runs_that_start_together_build_once(self) -> None:
        self.source.write_text("second")
        self.log.write_text("")
        command = [str(self.checkout / "scripts/upscale"), "in", "out"]
        runs = [subprocess.Popen(command, env=self.environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) for _ in range(3)]
        self.assertEqual([run.wait(120) for run in runs], [0, 0, 0])
        self.assertEqual(len(self.calls("jobs")), 1)

    def test_a_read_only_checkout_warns_and_runs(self) -> None:
        self.source.write_text("second")
        self.make_read_only()
        result = self.script("upscale in out")
        self.assertEqual((result.stdout, self.log.read_text()), (RESULT, ""))
        self.assertRegex(result.stderr, "warning: the sources have changed.*read-only")


class MissingLibraries(BuiltCheckout):
    def setUp(self) -> None:
        """Replaces the program by a real one, which loads a library of the mock LibTorch."""
        super().setUp()
        self.library = self.link / "torch/lib/libtorch_cpu.so"
        self.compile(self.library, "int answer(void) { return 0; }", "-shared", "-fPIC", "-Wl,-soname,libtorch_cpu.so")
        source = "int answer(void); int main(void) { return answer(); }"
        self.compile(self.checkout / "build/bin/oasis-infer", source, str(self.library), f"-Wl,-rpath,{self.library.parent}")
        self.replace_in_wheel("torch", "torch/lib/libtorch_cpu.so", self.library.read_bytes())
        self.assertEqual(self.script("upscale in out").stderr, "")

    def replace_in_wheel(self, name: str, file: str, content: bytes) -> None:
        (path,) = (self.root / "wheels").glob(f"{name}-*.whl")
        with zipfile.ZipFile(path, "w") as wheel:
            wheel.writestr(file, content)

    def test_a_deleted_dependency_folder_is_restored(self) -> None:
        shutil.rmtree(self.deps)
        self.assertIn("cannot load libtorch_cpu.so", self.script("upscale in out", FAKE_BARE="1").stderr)
        self.assertIn("torch", self.calls("download"))
        self.assertIn("ffmpeg", self.calls("apt-get")[-1])

    def test_so_is_one_deleted_library(self) -> None:
        self.library.unlink()
        self.script("upscale in out")
        self.assertTrue(self.library.exists())

    def test_a_read_only_checkout_gets_its_libraries_back_where_they_were(self) -> None:
        shutil.rmtree(self.deps)
        self.make_read_only()
        self.script("upscale in out", XDG_CACHE_HOME=str(self.root / "elsewhere"))
        self.assertEqual(self.calls("cmake"), [])
        self.assertTrue(self.library.exists())

    def test_what_setup_cannot_restore_is_named(self) -> None:
        self.replace_in_wheel("torch", "torch/lib/libother.so", b"")
        shutil.rmtree(self.deps)
        self.make_read_only()
        self.assertIn("still cannot load libtorch_cpu.so", self.script("upscale in out", 1).stderr)
