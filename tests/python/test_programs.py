"""The programs as pip installs them, started from an environment that is not active."""

import json
import os
import shutil
import signal
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest
import tomllib
import torch

import oasis_vsr_launcher
from support import ROOT, make_clip, run, shell, write_clip, write_program

ENTRY_POINTS = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["scripts"]
SMALL = ["data.width=64", "data.height=64", "data.frames=5", "batch.micro=1", "projector_init_samples=2"]
TRAIN = ["--config", "mini-stage1.yaml", "--device", "cpu", *(word for each in SMALL for word in ("--set", each))]
ROUTE = ["--model", "wan-mini", "--videos", ROOT / "samples/test/hq", "--crop", "64x64", "--frames", "5"]


class Environment:
    def __init__(self, prefix: Path) -> None:
        self.prefix = prefix
        self.packages = Path(sysconfig.get_path("platlib", "venv", {"platbase": str(prefix)}))
        self.package = self.packages / "oasis_vsr"

    def start(self, program: str, *arguments: object, **variables: str) -> subprocess.Popen[str]:
        inherited = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
        return subprocess.Popen(
            [str(word) for word in (self.prefix / "bin" / program, *arguments)],
            env={**inherited, "PATH": os.defpath, **variables},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def run(self, program: str, *arguments: object, status: int = 0, **variables: str) -> str:
        process = self.start(program, *arguments, **variables)
        output = process.communicate(timeout=600)[0]
        assert process.returncode == status, output
        return output


@pytest.fixture(scope="module")
def env(tmp_path_factory: pytest.TempPathFactory) -> Environment:
    """Installs the build of tests/python/run as pip would. scripts/test_pip_install has a real installation."""
    if "OASIS_TEST_BUILD" not in os.environ:
        return Environment(Path(sys.prefix))
    made = Environment(tmp_path_factory.mktemp("pip") / "an env")
    run(sys.executable, "-m", "venv", "--without-pip", made.prefix)
    run("cmake", "--install", os.environ["OASIS_TEST_BUILD"], "--component", "python", "--prefix", made.packages)
    for folder in tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["scikit-build"]["wheel"]["packages"]:
        shutil.copytree(ROOT / folder, made.packages / Path(folder).name, dirs_exist_ok=True)
    (made.packages / "torch.pth").write_text(str(Path(torch.__file__).parents[1]))
    (made.package / "lib/cuda_obstacle.txt").write_text("The kernels need a torch for CUDA 13.")
    for name, entry in ENTRY_POINTS.items():
        module, function = entry.split(":")
        restart = f"'''exec' \"{made.prefix}/bin/python\" \"$0\" \"$@\"\n' '''"  # pip's header for a path with a space
        write_program(made.prefix / "bin" / name, f"{restart}\nimport {module}\n{module}.{function}()")
    return made


def contents(folder: Path) -> dict[Path, bytes]:
    return {path: path.read_bytes() if path.is_file() else b"" for path in folder.rglob("*")}


def stand_in_torch(version: str) -> str:
    """Returns a folder for PYTHONPATH whose torch has the real libraries, but cannot be imported."""
    folder = Path("other/torch").absolute()
    folder.mkdir(parents=True)
    (folder / "__init__.py").write_text("raise SystemExit('torch was imported')")
    (folder / "version.py").write_text(f"__version__, cuda = {version!r}, {torch.version.cuda!r}")
    (folder / "lib").symlink_to(Path(torch.__file__).parent / "lib")
    return str(folder.parent)


def test_every_program_has_a_command_that_does_not_import_torch(env: Environment) -> None:
    assert {*ENTRY_POINTS, "oasis-infer-like"} == {source.stem for source in ROOT.glob("tools/oasis-*.cpp")}
    other = stand_in_torch(str(torch.__version__))
    version = json.loads((env.package / "lib/build.json").read_text())["version"]
    for name in ENTRY_POINTS:
        assert env.run(name, "--version", PYTHONPATH=other).split()[-1] == version


def test_libraries_come_from_the_torch_that_python_finds(env: Environment) -> None:
    for program in (env.package / "bin").iterdir():
        (paths,) = [line for line in run("readelf", "-d", program).splitlines() if "PATH)" in line]
        assert "/torch/lib" not in paths
        assert "/nvidia/" not in paths


def test_another_torch_gives_one_message(env: Environment) -> None:
    (message,) = env.run("oasis-infer", "--version", status=1, PYTHONPATH=stand_in_torch("2.99.0")).splitlines()
    assert "but found 2.99.0" in message
    assert "--force-reinstall" in message


def test_python_leaves_no_trace_in_the_process(env: Environment, monkeypatch: pytest.MonkeyPatch) -> None:
    shutil.copytree(Path(oasis_vsr_launcher.__file__).parent, "copy/oasis_vsr_launcher")
    report = 'grep SigIgn /proc/$$/status; echo "[$LC_CTYPE]"; printf "<%s>" "$@"'
    program = write_program(Path("copy/oasis_vsr/bin/oasis-infer"), report)
    Path("copy/oasis_vsr/lib").symlink_to(env.package / "lib")
    for name in ("LANG", "LC_ALL", "LC_CTYPE"):
        monkeypatch.delenv(name, raising=False)
    assert env.run("oasis-infer", "a b", "", PYTHONPATH="copy", LANG="C") == run("env", "LANG=C", program, "a b", "")


def test_a_program_learns_its_python_and_keeps_the_path(env: Environment) -> None:
    shutil.copytree(Path(oasis_vsr_launcher.__file__).parent, "copy/oasis_vsr_launcher")
    write_program(Path("copy/oasis_vsr/bin/oasis-eval"), 'dirname "$OASIS_LAUNCHER_PYTHON"; echo "$PATH"')
    Path("copy/oasis_vsr/lib").symlink_to(env.package / "lib")
    assert env.run("oasis-eval", PYTHONPATH="copy").splitlines() == [str(env.prefix / "bin"), os.defpath]


def test_the_programs_train_route_upscale_and_score(env: Environment) -> None:
    installed = contents(env.package / "share")
    assert (env.package / "share/docs/training.md").is_file()
    env.run("oasis-route", *ROUTE, "--device", "cpu", "--out", "routing")
    routed = ["--set", "head_map=routing/head_map.yaml"]
    env.run("oasis-train", *TRAIN, *routed, "--set", "train.steps=2", "--processes", 2)
    assert len(list(Path("runs/mini-stage1/checkpoints").glob("*/*-of-*2.safetensors"))) == 2
    write_clip(Path("lq.mkv"), make_clip(5, 24, 32))
    env.run("oasis-infer", "lq.mkv", "sr.mkv", "--model", "runs/mini-stage1/model")
    assert "so it is used directly" in env.run("oasis-infer", "lq.mkv", "like.mkv", "--like", "bicubic")
    env.run("oasis-eval", "sr.mkv", "like.mkv", "--metrics", "psnr", "--json", "scores.json")
    assert json.loads(Path("scores.json").read_text())["clips"][0]["frames"] == 5
    assert contents(env.package / "share") == installed


def test_torchrun_starts_the_ranks(env: Environment) -> None:
    torchrun = ["-m", "torch.distributed.run", "--no-python", "--nproc-per-node", 2]
    loopback = ["--rdzv-backend", "c10d", "--rdzv-endpoint", "127.0.0.1:0", "--local-addr", "127.0.0.1"]
    command = [env.prefix / "bin/oasis-train", *TRAIN, "--set", "train.steps=1", "--set", "head_map=all_global"]
    env.run("python", *torchrun, *loopback, *command)
    assert len(list(Path("runs/mini-stage1/checkpoints").glob("*/*-of-*2.safetensors"))) == 2


def test_the_program_replaces_the_launcher_and_gets_its_signals(env: Environment) -> None:
    with env.start("oasis-train", *TRAIN, "--set", "train.steps=1000000") as process:
        assert process.stdout is not None
        assert any("projector" in line for line in process.stdout)
        executable = Path(f"/proc/{process.pid}/exe").resolve()
        process.send_signal(signal.SIGTERM)
        output = process.communicate(timeout=600)[0]
    assert executable == (env.package / "bin/oasis-train").resolve()
    assert process.returncode == 143, output


def test_iqa_metrics_run_in_the_environments_python(env: Environment) -> None:
    Path("other").mkdir()
    Path("other/pyiqa.py").write_text("import sys\nopen('prefix', 'w').write(sys.prefix)\nraise ImportError")
    clip = write_clip(Path("clip.mkv"), make_clip(1, 32, 32))
    env.run("oasis-eval", clip, clip, "--metrics", "iqa:niqe", status=2, PYTHONPATH=str(Path("other").absolute()))
    assert Path("prefix").read_text() == str(env.prefix)


def test_a_build_without_cuda_explains_an_unused_gpu(env: Environment) -> None:
    if json.loads((env.package / "lib/build.json").read_text())["cuda"]:
        pytest.skip("this build has CUDA")
    path = f"{write_program(Path('driver/nvidia-smi').absolute(), 'echo 580.65.06').parent}:{os.defpath}"
    upscale = [write_clip(Path("lq.mkv"), make_clip(1, 24, 32)), "sr.mkv", "--model", "bicubic"]
    for output in (
        env.run("oasis-infer", *upscale, "--device", "cuda", status=1, PATH=path),
        env.run("oasis-train", "--config", "mini-stage1.yaml", "--gpus", 2, status=1, PATH=path),
        env.run("oasis-infer", *upscale, PATH=path),
    ):
        assert (env.package / "lib/cuda_obstacle.txt").read_text() in output
        assert "OASIS_WITH_CUDA=ON pip install" in output
        assert "scripts/setup" not in output


def test_the_bundled_models_of_another_checkout_are_never_changed(env: Environment) -> None:
    shutil.copytree(env.package / "share", "checkout")
    before = contents(Path("checkout"))
    start = "checkout/models/wan-mini"
    env.run("oasis-train", *TRAIN, "--set", f"start={start}", "--set", "train.steps=1", "--set", "head_map=all_global")
    assert "bundled model" in env.run("oasis-route", *ROUTE, "--out", start, status=2)
    for model in Path("checkout/models").glob("*/model.yaml"):
        assert "bundled model" in shell(f"oasis-convert verify --update {model.parent}", status=2)
    assert "bundled model" in env.run("oasis-convert", "verify", "--update", start, status=2)
    assert contents(Path("checkout")) == before
    env.run("oasis-convert", "verify", "--update", shutil.copytree(start, "models/wan-mini"))
