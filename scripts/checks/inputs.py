"""The steps that write models, clips and loss networks for later steps."""

from pathlib import Path

from .runner import Runner

MODELS, INPUTS = "{work}/random-weights", "{work}/inputs"  # the folders of these two steps
CLIP_FRAMES = 132


def write_model(run: Runner, options: str) -> None:
    run.call(f"{{bin}}/oasis-convert init {options} {{folder}}/global")
    run.call("{python} tests/mock_cuda/add_prompt {folder}/global")


def write_nano(run: Runner) -> None:
    write_model(run, "--size nano --vae")


def write_wan(run: Runner) -> None:
    """Writes a model with global heads, and shares its DiT with a routed model and with one that has a light decoder."""
    write_model(run, "--size wan-1.3b --precision bf16")
    (run.folder / "routed").mkdir()
    for file in (run.folder / "global").iterdir():  # The links are relative, since the results folder may move.
        (run.folder / "routed" / file.name).symlink_to(Path("../global", file.name))
    layers = []
    for layer in range(30):  # as oasis-bench --routed 40/20/40 spreads the 12 heads of each layer
        dense, unwindowed = ((layer + 1) * 12 * percent // 100 - layer * 12 * percent // 100 for percent in (40, 60))
        layers.append(["global"] * dense + ["intra"] * (unwindowed - dense) + ["window"] * (12 - unwindowed))
    (run.folder / "routed/head_map.yaml").write_text(f"format: 1\nwindow: [3, 5, 5]\nlayers: {layers}\n")
    run.call("{bin}/oasis-convert student --model {folder}/routed --kind taehv --widths 256,128,64,64 {folder}/light")


def write_inputs(run: Runner, width: int, height: int) -> None:
    """Writes weights/, HQ clips of the given size in train/, and a long clip.mp4 that upscales to that size.

    The sample clips are too small and too short, so they are enlarged, and the camera pans over them.
    """
    def pan(source: Path, frames: int, size: str, target: str) -> None:
        filters = f"scale={width + 2 * frames}:{height},tpad=stop=-1:stop_mode=clone,crop={width}:{height}:2*n:0,scale={size}"
        run.call(f"ffmpeg -v error -i {source} -vf {filters} -frames:v {frames} -q:v 2 -c:v mpeg4 {{folder}}/{target}")

    run.call("{python} -B scripts/checks/random_networks.py {folder}")
    pan(Path("samples/test/hq/dogs.mp4"), CLIP_FRAMES, f"{width // 4}:{height // 4}", "clip.mp4")
    (run.folder / "train").mkdir()
    for source in sorted(Path("samples/train").glob("*.mp4")):
        pan(source, 33, f"{width}:{height}", f"train/{source.name}")
