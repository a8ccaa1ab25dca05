"""Runs examples/oasis.ipynb in a Jupyter kernel, on the CPU. Its clone's scripts/setup only links the existing build."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

try:
    import nbclient
    import nbformat
except ImportError:
    print("Jupyter is missing: install Debian's python3-nbclient and python3-ipykernel")
    sys.exit(1 if os.environ.get("OASIS_TEST_JUPYTER") == "ON" else 77)

from programs import PROGRAMS, ROOT
from reproduce_test import SHORT


def make_repository(folder: Path) -> None:
    shutil.copytree(ROOT / "scripts", folder / "scripts")
    (folder / "scripts/setup").write_text('#!/bin/sh\nmkdir -p build && ln -sfn "$OASIS_BIN_DIR" build/bin\n')
    with (folder / "scripts/checks/steps.py").open("a") as steps:  # Two of the check's steps are enough here.
        steps.write("all_steps = default_steps\n"
                    "default_steps = lambda *given: [step for step in all_steps(*given) if step.name in ('golden-fp32', 'attention')]\n"
                    "GOLDEN_FP32 = 'projector.*'\n")
    for name in ("samples", "tests"):
        (folder / name).symlink_to(ROOT / name)
    for command in ("init -q", "add .", "-c user.name=test -c user.email=test@localhost -c commit.gpgsign=false commit -qm test"):
        subprocess.run(["git", *command.split()], cwd=folder, check=True)


class Notebook(unittest.TestCase):
    def test_all_cells_run_in_order(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        repository, video = folder / "the repository", folder / "today's clip (1).mp4"
        make_repository(repository)
        subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-i", ROOT / "samples/noisy.mp4", "-frames:v", "5", "-s", "48x32", video], check=True)
        notebook = nbformat.read(ROOT / "examples/oasis.ipynb", as_version=4)
        nbformat.validate(notebook)
        cells = {cell.id: cell for cell in notebook.cells if cell.cell_type == "code"}
        self.assertFalse(any(cell.outputs or cell.execution_count for cell in cells.values()))
        notebook.cells.remove(cells["loss"])  # It needs torch, so tests/python/test_train.py runs it.
        settings = (str(repository), str(video), " ".join([*SHORT, "--set=train.steps=2", "--device=cpu"]))
        cells["settings"].source += f"\nREPOSITORY, VIDEO, TRAINING_OPTIONS = {settings}"
        os.environ.update(DEVICE="cpu", OUT="", CUDA_VISIBLE_DEVICES="", HOME=str(folder), OASIS_BIN_DIR=str(PROGRAMS))

        nbclient.NotebookClient(notebook, startup_timeout=600, resources={"metadata": {"path": str(folder)}}).execute()

        self.assertIn("data:video/mp4;base64,", str(cells["upscale"].outputs))
        self.assertTrue((folder / "oasis/runs/reproduce-mini/oasis.json").exists(), cells["train"].outputs)
        self.assertIn("passed: golden-fp32 attention", "".join(output.text for output in cells["check"].outputs))


if __name__ == "__main__":
    unittest.main()
