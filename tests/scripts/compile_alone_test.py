"""Which files scripts/compile_alone checks, in a small repository with the real compiler."""

import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parents[2] / "scripts"
SOURCES = {
    "src/first.cpp": "int first() { return FROM_THE_BUILD; }\n",
    "src/leaning.cpp": "int leaning() { return first(); }\n",  # compiles only after first.cpp
    "src/last.cpp": "int last() { return 0; }\n",
    "tests/leaning_test.cpp": "int test() { return first(); }\n",
}


class CompileAlone(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="oasis scripts ")
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name).resolve()
        shutil.copytree(SCRIPTS, self.root / "scripts")
        self.git("init")
        for name, text in SOURCES.items():
            self.write(name, text)
            self.git("add", name)
            self.git("commit", "-m", name)
        unity = self.write("build/Unity/unity.cxx", "".join(f'#include "{self.root / name}"\n' for name in SOURCES))
        command = shlex.join([os.environ.get("CXX", "c++"), "-DFROM_THE_BUILD=1", "-o", "unity.o", "-c", str(unity)])
        entry = {"directory": str(self.root / "build"), "file": str(unity), "command": command}
        self.write("build/compile_commands.json", json.dumps([entry]))

    def write(self, name: str, text: str) -> Path:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def git(self, *arguments: str) -> None:
        identity = ["-c", "user.name=Test", "-c", "user.email=test@example.org"]
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.root)}  # without the user's settings
        subprocess.run(["git", *identity, *arguments], cwd=self.root, env=environment, check=True, capture_output=True)

    def check(self, arguments: str, status: int) -> str:
        command = [sys.executable, "scripts/compile_alone", *arguments.split()]
        result = subprocess.run(command, cwd=self.root, capture_output=True, text=True)
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def test_it_names_a_file_that_relies_on_another(self) -> None:
        said = self.check("", 1)
        self.assertIn("src/leaning.cpp does not compile alone", said)
        self.assertIn("2 of the 3 most recently changed", said)

    def test_the_newest_changes_come_first(self) -> None:
        self.check("--count 1", 0)
        self.check("--count 2", 1)
        self.write("src/leaning.cpp", SOURCES["src/leaning.cpp"] + "\n")
        self.check("--count 1", 1)

    def test_a_header_stands_for_the_source_of_its_name(self) -> None:
        self.write("include/leaning.h", "")
        self.check("--count 1", 1)

    def test_paths_replace_the_changed_files(self) -> None:
        self.check("src/first.cpp src/last.cpp", 0)
        self.check("src", 1)
        self.assertIn("no source file of src/typo.cpp", self.check("src/typo.cpp", 1))
