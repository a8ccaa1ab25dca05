"""Programs written against a released package still run, and get the same numbers (tests/compat/README.md)."""

import json
import runpy
import shutil

import pytest

from support import restore_release


@pytest.mark.parametrize("release", ["309a23f0", "8480a6e9"])
def test_calls_give_the_released_results(release: str, capsys: pytest.CaptureFixture[str]) -> None:
    folder = restore_release(release)
    shutil.copytree(folder, ".", dirs_exist_ok=True)
    runpy.run_path("calls.py", run_name="__main__")
    now = json.loads(capsys.readouterr().out)
    for name, values in json.loads((folder / "calls.json").read_text()).items():
        assert now[name] == pytest.approx(values, rel=1e-4, abs=1e-4), name
