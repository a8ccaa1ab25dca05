"""Which files scripts/lint gives to clang-tidy, and what it says of the others."""

import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

RUNNER = Path(__file__).resolve().parents[2] / "scripts/lib/run_clang_tidy.py"
# A mock clang-tidy that fails on bad.cpp, hangs on slow.cpp, and logs each translation unit with its flags.
CLANG_TIDY = """#!/bin/bash
unit=${!#}
echo $(grep -oE '[a-z]*[.](cpp|hxx)' "$unit") $(grep -o -- '-D[A-Z_]*' "${unit%/*}/compile_commands.json") >> units
if grep -q slow.cpp "$unit"; then exec sleep 100; fi
! grep bad.cpp "$unit"
"""


class Tidy(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name).resolve()
        (self.root / "clang-tidy").write_text(CLANG_TIDY)
        (self.root / "clang-tidy").chmod(0o755)
        self.configure("build", "-DCPU", "src/a.cpp src/b.cpp src/bad.cpp src/slow.cpp")
        self.configure("build-gpu", "-DGPU", "src/a.cpp src/cuda/c.cpp")

    def configure(self, build: str, flags: str, files: str) -> None:
        unity = self.root / build / "Unity/unity_0_cxx.cxx"
        unity.parent.mkdir(parents=True)
        unity.write_text("".join(f'#include "{self.root / file}"\n' for file in files.split()))
        entry = {"directory": str(self.root), "file": str(unity), "command": f"c++ {flags} -c {unity}"}
        (self.root / build / "compile_commands.json").write_text(json.dumps([entry]))

    def tidy(self, arguments: str, status: int, seconds: int = 60) -> str:
        command = [sys.executable, str(RUNNER), "--clang-tidy=./clang-tidy", f"--seconds={seconds}", "--build=build"]
        result = subprocess.run([*command, *arguments.split()], cwd=self.root, capture_output=True, text=True)
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout

    def units(self) -> list[str]:
        return sorted((self.root / "units").read_text().splitlines())

    def test_each_file_is_read_once_with_the_flags_of_its_build(self) -> None:
        self.tidy("--build=build-gpu src/a.cpp src/b.cpp src/cuda/c.cpp src/b.h", 0)
        self.assertEqual(self.units(), ["a.cpp b.cpp -DCPU", "c.cpp -DGPU"])

    def test_folders_of_one_group_are_read_together_with_the_flags_of_both(self) -> None:
        self.configure("build-nn", "-DNN -include cmake_pch.hxx", "src/nn/d.cpp")
        self.configure("build-flow", "-DFLOW -DNN", "src/flow/e.cpp")
        self.tidy("--build=build-nn --build=build-flow src/nn/d.cpp src/flow/e.cpp src/a.cpp", 0)
        self.assertEqual(self.units(), ["a.cpp -DCPU", "pch.hxx d.cpp e.cpp -DNN -DFLOW"])

    def test_a_file_of_no_build_borrows_flags(self) -> None:
        self.tidy("examples/main.cpp", 0)
        self.assertEqual(self.units(), ["main.cpp -DCPU"])

    def test_without_a_cuda_build_its_files_are_named(self) -> None:
        self.assertRegex(self.tidy("src/a.cpp src/cuda/c.cpp", 0), "did not read.*src/cuda/c.cpp")

    def test_only_a_clean_and_unchanged_unit_is_skipped(self) -> None:
        (self.root / "src").mkdir()
        for name, text in {".clang-tidy": "", "src/a.cpp": '#include "a.h"', "src/a.h": "", "src/bad.cpp": ""}.items():
            (self.root / name).write_text(text)
        for edited, runs in (("other", 1), ("other", 1), ("src/a.h", 2), (".clang-tidy", 3)):
            (self.root / edited).write_text("\n")
            self.tidy("--cache=cache src/a.cpp", 0)
            self.assertEqual(len(self.units()), runs, edited)
        self.tidy("--cache=cache src/a.cpp src/a.h", 0)
        self.assertEqual(len(self.units()), 4, "findings in a.h now count")
        for _ in range(2):
            self.tidy("--cache=cache src/bad.cpp", 1)

    def commit(self, files: dict[str, str]) -> None:
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
        for command in ("init", "add .", "-c user.name=A -c user.email=a@example.org -c commit.gpgsign=false commit -m A"):
            subprocess.run(["git", *command.split()], cwd=self.root, check=True, capture_output=True)

    def test_only_what_a_change_affects_is_read(self) -> None:
        self.commit({"src/a.cpp": '#include "../src/a.h"', "src/a.h": "#include <lib/c.h>", "include/lib/c.h": "",
                     "src/b.cpp": '#include "other/c.h"', ".gitignore": "units"})
        self.assertIn("skipped 2 source files", self.tidy("--since=HEAD src/a.cpp src/b.cpp", 0))
        self.assertFalse((self.root / "units").exists())
        self.commit({"include/lib/c.h": "\n"})
        (self.root / "src/new.cpp").touch()
        self.tidy("--since=HEAD~ src/a.cpp src/b.cpp src/new.cpp", 0)
        self.assertEqual(self.units(), ["a.cpp -DCPU", "new.cpp -DCPU"])

    def test_other_checks_affect_every_file(self) -> None:
        self.commit({"src/a.cpp": "", ".clang-tidy": ""})
        (self.root / ".clang-tidy").write_text("\n")
        self.tidy("--since=HEAD src/a.cpp", 0)
        self.assertEqual(self.units(), ["a.cpp -DCPU"])

    def test_an_unknown_commit_fails(self) -> None:
        self.commit({"src/a.cpp": ""})
        self.tidy("--since=1234567 src/a.cpp", 1)

    def test_a_finding_fails(self) -> None:
        self.assertIn("bad.cpp", self.tidy("src/bad.cpp", 1))

    def test_running_out_of_time_fails_and_names_the_files(self) -> None:
        self.assertRegex(self.tidy("src/slow.cpp", 1, seconds=1), "ran out.*src/slow.cpp")
