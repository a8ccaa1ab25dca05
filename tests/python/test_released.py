"""Runs that a release's Python package began still resume (tests/compat/README.md)."""

import csv
import shutil
import sys
from pathlib import Path

import pytest

from support import restore_release, run


def logged_losses(log: str) -> dict[tuple[str, str], float]:
    rows = csv.DictReader(Path(log).read_text().splitlines())
    return {(row["step"], row["name"]): float(row["value"]) for row in rows if row["name"].startswith("loss")}


def test_a_critic_resumes_with_its_buffer() -> None:
    release = restore_release("7107f31b")
    shutil.copytree(release / "unfinished", ".", dirs_exist_ok=True)
    run(sys.executable, release / "critic.py", "--config", "critic.yaml", "--resume", "--device", "cpu", "--threads", 1)
    assert logged_losses("critic/log.csv") == pytest.approx(logged_losses("critic.csv"), rel=1e-4)
