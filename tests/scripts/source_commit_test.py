"""cmake/SourceCommit.cmake, which records the commit for oasis-infer --doctor."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parents[2] / "cmake" / "SourceCommit.cmake"


class SourceCommit(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.source = Path(folder.name)
        self.output = self.source / "source_commit.cpp"

    def git(self, *arguments: str) -> str:
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.source)}
        command = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.org", *arguments]
        return subprocess.check_output(command, cwd=self.source, env=environment, text=True).strip()

    def commit(self) -> str:
        self.git("init", "--quiet")
        self.git("commit", "--quiet", "--allow-empty", "--message", "Test")
        return self.git("rev-parse", "--short=12", "HEAD")

    def generate(self, source: Path) -> str:
        subprocess.run(["cmake", f"-DSOURCE={source}", f"-DOUTPUT={self.output}", "-P", SCRIPT], check=True)
        return self.output.read_text()

    def test_follows_new_commits(self) -> None:
        for _ in range(2):
            commit = self.commit()
            self.assertIn(f'"{commit}"', self.generate(self.source))

    def test_same_commit_keeps_the_timestamp(self) -> None:
        self.commit()
        self.generate(self.source)
        os.utime(self.output, (1, 1))
        self.generate(self.source)
        self.assertEqual(self.output.stat().st_mtime, 1)

    def test_unknown_without_a_repository_of_its_own(self) -> None:
        self.commit()
        unpacked = self.source / "oasis"
        unpacked.mkdir()
        self.assertIn('"unknown"', self.generate(unpacked))
