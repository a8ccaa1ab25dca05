"""The steps of the default check, with the most important first. They use bundled or random weights."""

import json
import os
import re
import shutil
from collections.abc import Callable

from .machine import AMPERE, TURING, Machine
from .plan import Needs, Step
from .runner import Runner, StepFailed

Action = Callable[[Runner], None]

MEDIA, SANITIZER, DIFFUSERS = "programs with FFmpeg, which --pack omits", "compute-sanitizer", "diffusers in python3"
GOLDEN_BF16 = "wan_dit.*:wan_vae.*:taehv.*"
GOLDEN_FP32 = GOLDEN_BF16 + ":routed_attention.*:one_step.*:projector.*:lpips.*:raft.*:warp.*"


def tests(program: str, pattern: str = "*", launcher: str = "", **variables: str) -> Action:
    def action(run: Runner) -> None:
        run.call(f"{launcher} {{bin}}/{program} --gtest_filter={pattern} --gtest_output=json:{{work}}/{{name}}.json", **variables)
        suites = json.loads((run.work / f"{run.name}.json").read_bytes())["testsuites"]
        results = [case["result"] for suite in suites for case in suite["testsuite"]]
        if "COMPLETED" not in results:
            raise StepFailed("all its tests were skipped")
        run.notes = [note for note in run.notes if not note.startswith("warning")]  # Tests provoke warnings.
        if "SKIPPED" in results:
            run.notes.append(f"{results.count('SKIPPED')} of {len(results)} tests were skipped")
    return action


def sanitized(tool: str, program: str, pattern: str = "*") -> Action:
    """Checks only our kernels, and ignores the errors of API calls with which libraries probe a GPU."""
    options = "--report-api-errors no" if tool == "memcheck" else ""
    # In LibTorch's cache, small tensors share a block, so memcheck would see no boundary between them.
    variables = {"PYTORCH_NO_CUDA_MEMORY_CACHING": "1"} if tool == "memcheck" else {}
    return tests(program, pattern, f"{SANITIZER} --tool {tool} --error-exitcode 9 --kernel-name kns=oasis {options}", **variables)


def value_cases(selection: str) -> Action:
    def action(run: Runner) -> None:
        # Each job holds a CUDA context and its libraries, so their number bounds the step's memory.
        run.call(f"{{python}} tests/mock_cuda/values/compare.py --real --jobs 2 --build {{bin}}/.. --keep {{out}}/{{name}} {selection}")
    return action


def bench(arguments: str) -> Action:
    def action(run: Runner) -> None:
        run.call_for_json("{bin}/oasis-bench " + arguments)
    return action


def write_random_weights(run: Runner) -> None:
    """Writes a model with global heads, and shares its DiT with a routed model and with one that has a light decoder."""
    run.call("{bin}/oasis-convert init --size wan-1.3b --precision bf16 {work}/global")
    run.call("{python} tests/mock_cuda/add_prompt {work}/global")
    shutil.copytree(run.work / "global", run.work / "routed", copy_function=os.symlink)
    layers = []
    for layer in range(30):  # as oasis-bench --routed 40/20/40 spreads the 12 heads of each layer
        dense, unwindowed = ((layer + 1) * 12 * percent // 100 - layer * 12 * percent // 100 for percent in (40, 60))
        layers.append(["global"] * dense + ["intra"] * (unwindowed - dense) + ["window"] * (12 - unwindowed))
    (run.work / "routed/head_map.yaml").write_text(f"format: 1\nwindow: [3, 5, 5]\nlayers: {layers}\n")
    run.call("{bin}/oasis-convert student --model {work}/routed --kind taehv --widths 256,128,64,64 {work}/light")


def wan(name: str, needs: Needs, size: str, model: str) -> Step:
    """A benchmark of the 1.3B model. `size` is that of the output, as in "33 frames of 1280x720"."""
    frames, width, height = map(int, re.findall(r"\d+", size))
    action = bench(f"model --frames {frames} --width {width // 4} --height {height // 4} --model {{work}}/{model}")
    return Step(name, needs, action, size, after="random-weights")


def time_diffusers(grid: str, precision: str) -> Action:
    def action(run: Runner) -> None:
        run.call(f"{{python}} scripts/compare diffusers --grid {grid} --precision {precision} "
                 "--device {device} --json {out}/diffusers.json")
    return action


def default_steps(machine: Machine, peers: bool) -> list[Step]:
    def golden(pattern: str, precision: str) -> Action:
        return tests("oasis_golden_test", pattern, OASIS_GOLDEN_DIR=os.path.abspath("tests/golden"),
                     OASIS_GOLDEN_DEVICE="cuda" if machine.gpus else "cpu", OASIS_GOLDEN_PRECISION=precision)

    # Needs are: compute capability, then GB of VRAM, RAM and disk, then GPUs. VRAM is the peak under the mock, with a
    # margin for cuDNN. Turing computes in fp32, where one pass at the paper's size would take minutes.
    precision, factor = ("bf16", 1) if machine.capability >= AMPERE else ("fp32", 2)
    small, on_cpu = Needs(TURING, 2, 3, 0, 1), Needs(0, 0, 3, 0, 0)
    paper, paper_needs = "33 frames of 1280x720", Needs(AMPERE, 16, 5, 0, 1)
    clip, clip_needs = "17 frames of 640x320", Needs(TURING, 6.5 * factor, 5, 0, 1)
    flashvsr = "model --model flashvsr-plus-turbo --random "
    on_gpu = [
        Step("self-check", small, tests("gpu_test", "SelfCheckOnGpu.*")),
        Step("programs", Needs(TURING, 3, 5, 0.2, 1, MEDIA), value_cases("sample-*")),
        Step("nccl", Needs(TURING, 2, 5, 0.2, 2, MEDIA), value_cases("train*-two-gpus")),
        Step("golden-fp32", small, golden(GOLDEN_FP32, "fp32")),
        Step("golden-bf16", Needs(AMPERE, 2, 3, 0, 1), golden(GOLDEN_BF16, "bf16")),
        Step("kernels", small, tests("gpu_test", "-SelfCheckOnGpu.*:*LargeGrids*")),
        Step("large-grids", Needs(AMPERE, 3, 3, 0, 1), tests("gpu_test", "*LargeGrids*")),
        Step("instructions", Needs(AMPERE, 2, 3, 0, 1), tests("kernels_device_test")),
        Step("values", Needs(TURING, 5, 7, 3, 1, MEDIA), value_cases("--without sample-* --without train*-two-gpus")),
        Step("random-weights", Needs(TURING, clip_needs.vram, 5, 6.2, 1), write_random_weights),
        wan("routed", paper_needs, paper, "routed --repeat 3 --profile"),
        wan("routed", clip_needs, clip, "routed --repeat 3 --profile"),
        wan("routed-direct", paper_needs, paper, "routed --repeat 2 --decoder-conv direct"),
        wan("routed-direct", Needs(AMPERE, 6.5, 5, 0, 1), clip, "routed --repeat 2 --decoder-conv direct"),
        Step("convolutions", Needs(AMPERE, 11, 3, 0, 1), bench("convolutions --width 1280 --height 720"), "1280x720"),
        Step("convolutions", Needs(TURING, 3.5 * factor, 3, 0, 1), bench("convolutions --width 640 --height 320"), "640x320"),
        wan("global", paper_needs, paper, "global --repeat 2"),
        wan("global", clip_needs, clip, "global --repeat 2"),
        wan("light", paper_needs, paper, "light --repeat 2"),
        wan("light", clip_needs, clip, "light --repeat 2"),
        Step("flashvsr", Needs(AMPERE, 11, 5, 4, 1), bench(flashvsr + "--width 352 --height 192 --repeat 2"), "1408x768"),
        Step("flashvsr", Needs(TURING, 6.5 * factor, 1 + 4 * factor, 4 * factor, 1), bench(flashvsr + "--width 128 --height 96 --repeat 2"), "512x384"),
        wan("routed-1080p", Needs(AMPERE, 24, 5, 0, 1), "33 frames of 1920x1088", "routed --repeat 1"),
        Step("attention", Needs(TURING, 3, 3, 0, 1), bench("attention --repeat 3"), paper),
        Step("train-step", Needs(AMPERE, 22, 29, 0, 1), bench("train-step --model {work}/global --repeat 2"), clip, "random-weights"),
        Step("train-step", Needs(TURING, 5 * factor, 6, 1, 1),
             bench("train-step --model wan-1.3b --random --layers 2 --frames 9 --width 256 --height 256 --repeat 2"),
             "2 of 30 blocks, 9 frames of 256x256"),
        Step("diffusers", Needs(AMPERE, 22, 6, 0, 1, DIFFUSERS), time_diffusers("9 45 80", precision), paper),
        Step("diffusers", Needs(TURING, 12, 6, 0, 1, DIFFUSERS), time_diffusers("5 20 40", precision), clip),
        Step("memcheck-self-check", Needs(TURING, 3, 6, 0, 1, SANITIZER), sanitized("memcheck", "gpu_test", "SelfCheckOnGpu.*")),
        Step("racecheck-self-check", Needs(TURING, 3, 6, 0, 1, SANITIZER), sanitized("racecheck", "gpu_test", "SelfCheckOnGpu.*")),
        Step("memcheck", Needs(AMPERE, 3, 6, 0, 1, SANITIZER), sanitized("memcheck", "kernels_device_test")),
        Step("racecheck", Needs(AMPERE, 3, 6, 0, 1, SANITIZER), sanitized("racecheck", "kernels_device_test")),
    ]
    nano = "--model nano --random --frames 5 --repeat 1"
    without_gpu = [
        Step("golden-fp32", on_cpu, golden(GOLDEN_FP32, "fp32")),
        Step("golden-bf16", on_cpu, golden(GOLDEN_BF16, "bf16")),
        Step("model", on_cpu, bench(f"model {nano} --width 64 --height 64 --profile"), "nano, 5 frames of 256x256"),
        Step("flashvsr", Needs(0, 0, 4, 2, 0), bench(flashvsr + "--layers 1 --width 32 --height 32 --repeat 1"), "1 block, 128x128"),
        Step("convolutions", on_cpu, bench("convolutions --width 128 --height 64 --repeat 1"), "128x64"),
        Step("attention", on_cpu, bench("attention --grid 3 9 16 --repeat 1"), "9 frames of 256x144"),
        Step("train-step", on_cpu, bench(f"train-step {nano} --width 128 --height 128 --batch 1"), "nano, 5 frames of 128x128"),
        Step("diffusers", Needs(0, 0, 8, 0, 0, DIFFUSERS), time_diffusers("1 4 4", "fp32"), "1 frame of 64x64"),
    ]
    return [step for step in (on_gpu if machine.gpus else without_gpu) if peers or step.name != "diffusers"]
