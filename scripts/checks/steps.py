"""The steps of the default check, with the most important first. They use bundled or random weights."""

import json
import os
import re
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Optional

from . import recipe
from .inputs import CLIP_FRAMES, MODELS, write_inputs, write_nano, write_wan
from .machine import AMPERE, TURING, Machine
from .plan import Needs, Step
from .runner import FAILED_KERNEL, Runner, StepFailed
from .tools import ALL_PEERS, DIFFUSERS, MEDIA, OWN_VRAM, PACKAGE, SANITIZER, TORCH, TORCHVISION

Action = Callable[[Runner], None]

PEERS = {"diffusers-eager", "compile-diffusers", "diffusers", "pytorch-step", "compile-pytorch-step", "pytorch-step-compiled",
         "compile-flex", "flex", "peers-agree"}
GENERATED = ("random-weights", "inputs")
FLASHVSR = "model --model flashvsr-plus-turbo --random "
SLOWEST_KERNELS = 6  # of train-step, in the report
GOLDEN_BF16 = "wan_dit.*:wan_vae.*:taehv.*"
GOLDEN_FP32 = GOLDEN_BF16 + ":routed_attention.*:one_step.*:projector.*:lpips.*:raft.*:warp.*"


def tests(program: str, pattern: str = "*", launcher: str = "", **variables: str) -> Action:
    def action(run: Runner) -> None:
        run.call(f"{launcher} {{bin}}/{program} --gtest_filter={pattern} --gtest_output=json:{{work}}/{{name}}.json", **variables)
        suites = json.loads((run.work / f"{run.name}.json").read_bytes())["testsuites"]
        results = [case["result"] for suite in suites for case in suite["testsuite"]]
        if "COMPLETED" not in results:
            raise StepFailed("all its tests were skipped")
        run.notes = [note for note in run.notes if FAILED_KERNEL.match(note) or not note.startswith("warning")]  # Tests provoke warnings.
        if "SKIPPED" in results:
            run.notes.append(f"{results.count('SKIPPED')} of {len(results)} tests were skipped")
    return action


def sanitized(tool: str, program: str, pattern: str = "*") -> Action:
    """Checks only our kernels, and ignores the errors of API calls with which libraries probe a GPU."""
    options = "--report-api-errors no" if tool == "memcheck" else ""
    # In LibTorch's cache, small tensors share a block, so memcheck would see no boundary between them.
    variables = {"PYTORCH_NO_CUDA_MEMORY_CACHING": "1"} if tool == "memcheck" else {}
    return tests(program, pattern, f"{SANITIZER} --tool {tool} --error-exitcode 9 --kernel-name kns=oasis {options}", **variables)


def golden(pattern: str, precision: str, device: str) -> Action:
    return tests("oasis_golden_test", pattern, OASIS_GOLDEN_DIR=os.path.abspath("tests/golden"), OASIS_GOLDEN_DEVICE=device,
                 OASIS_GOLDEN_PRECISION=precision)


def value_cases(selection: str, jobs: int) -> Action:
    def action(run: Runner) -> None:
        run.call(f"{{python}} tests/mock_cuda/values/compare.py --real --jobs {jobs} --build {{bin}}/.. --keep {{out}}/{{name}} {selection}")
    return action


def python_package(run: Runner) -> None:
    build = run.bin.parent
    # The test of the pinned allocator needs the mock.
    run.call("{python} -B -m pytest -q -p no:cacheprovider --tb=short -k 'not pinned_allocator' tests/python/on_cuda.py",
             PYTHONPATH=os.pathsep.join(filter(None, [str(build / "python"), os.environ.get("PYTHONPATH")])),
             PATH=f"{run.bin}{os.pathsep}{os.environ['PATH']}", OASIS_TEST_BUILD=str(build), OASIS_CLIP_CACHE_DIR=str(run.folder),
             PYTEST_DISABLE_PLUGIN_AUTOLOAD="1", NVIDIA_TF32_OVERRIDE="0")
    run.notes = [run.find(r"\d+ passed.*")[0]]


def bench(arguments: str) -> Action:
    def action(run: Runner) -> None:
        run.call_for_json("{bin}/oasis-bench " + arguments)
    return action


def wan(name: str, needs: Needs, size: str, model: str) -> Step:
    """A benchmark of the 1.3B model. `size` is that of the output, as in "33 frames of 1280x720"."""
    frames, width, height = map(int, re.findall(r"\d+", size))
    action = bench(f"model --frames {frames} --width {width // 4} --height {height // 4} --model {MODELS}/{model}")
    return Step(name, needs, action, size, after=("random-weights",))


def train_step(model: str) -> Action:
    def action(run: Runner) -> None:
        report = run.call_for_json(f"{{bin}}/oasis-bench train-step {model} --repeat 2 --profile")
        run.notes.append(f"a profiled sample and update took {report['profiled_seconds']:.3g} s, and kept the GPU busy for "
                         f"{report['gpu_busy_seconds']:.3g} s")
        for row in report["profile"][:SLOWEST_KERNELS]:
            name = re.sub(r"^void |(\w+|\(anonymous namespace\))::", "", row["name"])
            run.notes.append(f"{row['seconds']:.3g} s in {row['calls']} calls of {name[:120]}")
    return action


def peer(name: str, needs: Needs, arguments: str, size: str, cores: Optional[int] = None) -> Step:
    """Runs scripts/compare. A step that runs beside others only fills the compilers' caches, so its times are not kept.

    All peers share Triton's compiled kernels. Steps of the same peer also share Inductor's graphs and tuning results.
    Beside other steps, --vram keeps cuDNN's autotuner from taking their VRAM for its workspace.
    """
    def action(run: Runner) -> None:
        command = "{python} scripts/compare " + arguments
        variables = {"TRITON_CACHE_DIR": str(run.work / "triton"), "TORCHINDUCTOR_CACHE_DIR": str(run.work / "inductor" / arguments.split()[0])}
        if run.cores:
            run.call(f"{command} --device {{device}} --threads {{cores}} --vram {needs.vram}",
                     TORCHINDUCTOR_COMPILE_THREADS=str(run.cores), **variables)
        else:
            run.notes.append(run.call_for_json(command, **variables)["settings"])
    return Step(name, needs, action, size, cores=cores)


def peers_agree(run: Runner) -> None:
    run.call("{python} scripts/compare agreement --bin {bin} --threads {cores}")
    run.notes.append(run.find(r"relative errors: .*")[0])


def steps_on_gpu(machine: Machine) -> list[Step]:
    # Needs are: compute capability, then GB of VRAM, RAM and disk, then GPUs. VRAM is the peak under the mock, with a
    # margin for cuDNN. Turing computes in fp32, where one pass at the paper's size would take minutes.
    precision, factor = ("bf16", 1) if machine.capability >= AMPERE else ("fp32", 2)
    small = Needs(TURING, 2, 3, 0, 1)
    paper, paper_needs = "33 frames of 1280x720", Needs(AMPERE, 16, 5, 0, 1)
    clip, clip_needs = "17 frames of 640x320", Needs(TURING, 6.5 * factor, 5, 0, 1)
    batch = f"8 samples of {clip}"

    def values(name: str, selection: str, one_job: Needs, most_jobs: int) -> list[Step]:  # Each job holds a CUDA context.
        return [Step(name, replace(one_job, vram=one_job.vram * jobs, ram=one_job.ram * jobs, processes=jobs),
                     value_cases(selection, jobs), cores=jobs) for jobs in (8, 4, 2, 1) if jobs <= most_jobs]

    def diffusers(name: str, options: str, cores: Optional[int] = None) -> list[Step]:
        return [peer(name, needs, f"diffusers --grid {grid} --precision {precision} {options}", size, cores)
                for needs, grid, size in ((Needs(AMPERE, 22, 8, 0, 1, DIFFUSERS), "9 45 80", paper),
                                          (Needs(TURING, 12, 8, 0, 1, DIFFUSERS), "5 20 40", clip))]

    def flex(name: str, cores: Optional[int] = None) -> Step:
        return peer(name, Needs(AMPERE, 5, 8, 0, 1, TORCH), "flex --precision bf16", paper, cores)

    def pytorch_step(name: str, options: str, cores: Optional[int] = None) -> Step:
        return peer(name, Needs(AMPERE, 78, 8, 0, 1, TORCHVISION), f"pytorch-step --precision bf16 {options}", batch, cores)

    # The trainer would plan for all free VRAM, so beside other steps it gets the plan of a 24 GB GPU.
    frugal, frugal_needs = "--set train.recompute=all --set train.offload=on --set data.ahead=4", Needs(AMPERE, 22, 32, 0, 1)
    return [
        Step("self-check", small, tests("gpu_test", "SelfCheckOnGpu.*"), cores=2),
        *values("programs", "sample-*", Needs(TURING, 1.5, 2.5, 0.2, 1, MEDIA), 2),
        *values("nccl", "train*-two-gpus", Needs(TURING, 1, 2.5, 0.2, 2, MEDIA), 2),
        Step("golden-fp32", small, golden(GOLDEN_FP32, "fp32", "cuda"), cores=2),
        Step("golden-bf16", Needs(AMPERE, 2, 3, 0, 1), golden(GOLDEN_BF16, "bf16", "cuda"), cores=2),
        Step("kernels", small, tests("gpu_test", "-SelfCheckOnGpu.*:*LargeGrids*"), cores=2),
        Step("large-grids", Needs(AMPERE, 3, 3, 0, 1), tests("gpu_test", "*LargeGrids*"), cores=2),
        Step("instructions", Needs(AMPERE, 2, 3, 0, 1), tests("kernels_device_test"), cores=1),
        Step("random-weights", Needs(TURING, clip_needs.vram, 5, 6.2, 1), write_wan, cores=2),
        Step("inputs", Needs(AMPERE, 0, 2, 0.5, 1, MEDIA), partial(write_inputs, width=1280, height=720), cores=1),

        wan("routed", paper_needs, paper, "routed --repeat 3 --profile"),
        wan("routed", clip_needs, clip, "routed --repeat 3 --profile"),
        Step("train-step", Needs(AMPERE, 22, 29, 0, 1), train_step(f"--model {MODELS}/routed"), batch, ("random-weights",)),
        Step("train-step", Needs(TURING, 5 * factor, 6, 1, 1),
             train_step("--model wan-1.3b --random --routed 40/20/40 --layers 2 --frames 9 --width 256 --height 256"),
             "2 of 30 blocks, 9 frames of 256x256"),
        *diffusers("diffusers-eager", "--no-compile"),
        pytorch_step("pytorch-step", "--no-compile"),
        wan("light", paper_needs, paper, "light --repeat 2"),
        wan("light", clip_needs, clip, "light --repeat 2"),
        Step("upscale", paper_needs, partial(recipe.upscale, model="routed"), f"{CLIP_FRAMES} frames of 1280x720", GENERATED),
        Step("kernel-times", Needs(TURING, 13, 3, 0, 1), bench("kernels")),

        *values("values", "--without sample-* --without train*-two-gpus", Needs(TURING, 2.5, 3.5, 3, 1, MEDIA), max(2, machine.cores // 2)),
        Step("python", Needs(TURING, 3, 6, 0, 1, PACKAGE, processes=2), python_package, cores=2),
        Step("same-bits", Needs(TURING, 2, 3, 0, 1, MEDIA), recipe.same_bits, cores=2),

        Step("attention", Needs(AMPERE, 3, 3, 0, 1), bench("attention --repeat 3 --backward"), paper),
        Step("attention", Needs(TURING, 3, 3, 0, 1), bench("attention --repeat 3"), paper),
        wan("global", paper_needs, paper, "global --repeat 2"),
        wan("global", clip_needs, clip, "global --repeat 2"),
        Step("stage1", Needs(AMPERE, 22, 32, 21, 1), partial(recipe.stage1, options="--set data.ahead=16"), batch, GENERATED),
        Step("upscale-8gb", Needs(AMPERE, 8.6, 5, 0, 1, OWN_VRAM, processes=2), recipe.upscale_in_8_gb, paper, GENERATED),
        Step("train-24gb", Needs(AMPERE, 24.6, 32, 0, 1, OWN_VRAM, processes=2), recipe.train_in_24_gb, clip, GENERATED),
        wan("routed-direct", paper_needs, paper, "routed --repeat 2 --decoder-conv direct"),
        wan("routed-direct", Needs(AMPERE, 6.5, 5, 0, 1), clip, "routed --repeat 2 --decoder-conv direct"),
        Step("convolutions", Needs(AMPERE, 11, 3, 0, 1), bench("convolutions --width 1280 --height 720"), "1280x720"),
        Step("convolutions", Needs(TURING, 3.5 * factor, 3, 0, 1), bench("convolutions --width 640 --height 320"), "640x320"),
        Step("flashvsr", Needs(AMPERE, 11, 5, 4, 1), bench(FLASHVSR + "--width 352 --height 192 --repeat 2"), "1408x768"),
        Step("flashvsr", Needs(TURING, 6.5 * factor, 1 + 4 * factor, 4 * factor, 1),
             bench(FLASHVSR + "--width 128 --height 96 --repeat 2"), "512x384"),
        wan("routed-1080p", Needs(AMPERE, 24, 5, 0, 1), "33 frames of 1920x1088", "routed --repeat 1"),

        # Compiling takes many minutes, and no timed step may run beside it.
        *diffusers("compile-diffusers", "--compile", cores=3),
        pytorch_step("compile-pytorch-step", "--compile --batch 1", cores=3),
        flex("compile-flex", cores=3),
        Step("resume", replace(frugal_needs, disk=20), partial(recipe.resume, options=frugal), after=("stage1",), cores=2),
        Step("stage2", frugal_needs, partial(recipe.stage2, options=frugal), after=("resume",), cores=2),
        Step("route", Needs(AMPERE, 6, 5, 0, 1), recipe.route, after=("resume",), cores=2),
        Step("score", Needs(AMPERE, 8, 5, 0, 1), recipe.score, after=("resume",), cores=2),

        *diffusers("diffusers", "--compile"),
        pytorch_step("pytorch-step-compiled", "--compile"),
        flex("flex"),

        *(Step(f"{tool}-self-check", Needs(TURING, 3, 6, 0, 1, SANITIZER), sanitized(tool, "gpu_test", "SelfCheckOnGpu.*"), cores=2)
          for tool in ("memcheck", "racecheck")),
        *(Step(tool, Needs(AMPERE, 3, 6, 0, 1, SANITIZER), sanitized(tool, "kernels_device_test"), cores=2)
          for tool in ("memcheck", "racecheck")),
    ]


def steps_on_cpu() -> list[Step]:
    small, with_media = Needs(0, 0, 3, 0, 0), Needs(0, 0, 3, 0.5, 0, MEDIA)
    nano, grid = "--model nano --random --frames 5 --repeat 1", "9 frames of 256x144"
    tiny = "--set data.width=64 --set data.height=64 --set data.frames=5 --set batch.global=1 --set data.ahead=2"
    return [
        Step("golden-fp32", small, golden(GOLDEN_FP32, "fp32", "cpu"), cores=2),
        Step("golden-bf16", small, golden(GOLDEN_BF16, "bf16", "cpu"), cores=2),
        Step("random-weights", small, write_nano, cores=1),
        Step("inputs", with_media, partial(write_inputs, width=128, height=128), cores=1),

        Step("model", small, bench(f"model {nano} --width 64 --height 64 --profile"), "nano, 5 frames of 256x256"),
        Step("upscale", small, partial(recipe.upscale, model="global"), f"nano, {CLIP_FRAMES} frames of 128x128", GENERATED),
        Step("attention", small, bench("attention --grid 3 9 16 --repeat 1"), grid),
        Step("kernel-times", small, bench("kernels --repeat 1")),
        Step("stage1", small, partial(recipe.stage1, options=tiny), "nano, 5 frames of 64x64", GENERATED),

        Step("peers-agree", Needs(0, 0, 4, 0.5, 0, ALL_PEERS), peers_agree, cores=2),
        Step("resume", small, partial(recipe.resume, options=tiny), after=("stage1",), cores=2),
        Step("stage2", small, partial(recipe.stage2, options=tiny), after=("resume",), cores=2),
        Step("route", small, recipe.route, after=("resume",), cores=2),
        Step("score", small, partial(recipe.score, options="--frames 0:2"), after=("resume",), cores=2),
        Step("same-bits", with_media, recipe.same_bits, cores=2),

        peer("diffusers", Needs(0, 0, 3, 0, 0, DIFFUSERS), "diffusers --grid 2 4 4 --layers 1 --precision fp32", "1 block, 5 frames of 64x64"),
        peer("flex", Needs(0, 0, 3, 0, 0, TORCH), "flex --grid 3 9 16 --block 16 --bin {bin}", grid),
        peer("pytorch-step", Needs(0, 0, 7, 0, 0, TORCHVISION), "pytorch-step --grid 2 8 8 --layers 1 --batch 1 --precision fp32",
             "1 block, 5 frames of 128x128"),
        Step("flashvsr", Needs(0, 0, 4, 2, 0), bench(FLASHVSR + "--layers 1 --width 32 --height 32 --repeat 1"), "1 block, 128x128"),
        Step("convolutions", small, bench("convolutions --width 128 --height 64 --repeat 1"), "128x64"),
        Step("train-step", small, bench(f"train-step {nano} --width 128 --height 128 --batch 1"), "nano, 5 frames of 128x128"),
    ]


def default_steps(machine: Machine, peers: bool) -> list[Step]:
    return [step for step in (steps_on_gpu(machine) if machine.gpus else steps_on_cpu()) if peers or step.name not in PEERS]
