#!/usr/bin/env python3
"""Runs the cases of cases.txt on the CPU and on a GPU, and compares the results.

The GPU is the mock that computes (../README.md), or with --real this machine's. Without names, the run also fails if
no case launches one of the kernels.
"""

import argparse
import dataclasses
import fnmatch
import functools
import math
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Optional
from xml.etree import ElementTree

sys.dont_write_bytecode = True
HERE = Path(__file__).resolve().parent
SOURCE = HERE.parents[2]
sys.path[1:1] = [str(SOURCE / "scripts"), str(SOURCE / "tests/support")]
import fixtures  # noqa: E402
import forked  # noqa: E402
from checks.machine import AMPERE, find_gpus  # noqa: E402
from checks.runner import FAILED_KERNEL  # noqa: E402
from results import Results, differences, read_results, report_rows  # noqa: E402
from trained_tensors import UPDATE, Errors, Measure  # noqa: E402

# Variants with other stream orders and other garbage in new memory. None may change a single value.
ORDERS = {
    "prompt": {"MOCK_VALUES_LATE": "none", "MOCK_VALUES_POISON": "0", "PYTORCH_NO_CUDA_MEMORY_CACHING": "1"},
    "late-default": {"MOCK_VALUES_LATE": "default", "MOCK_VALUES_POISON": "65"},
    "late-side": {"MOCK_VALUES_LATE": "side"},
}
NOISE_RUNS = 4  # at most, for each seed
OTHER_SEEDS = (1, 2)  # with which a training case is repeated if it misses a limit
TRAIN = (
    "oasis-train --set output=out --set data.train={in}/hq.mkv --set data.width=64 --set data.height=64 "
    "--set data.threads=1 --set data.ahead=2 --set batch.global=2 --set batch.micro=1 --set train.steps=3 "
    "--set precision=fp32 "
    # The first step then has a learning rate of 0, so its checkpoint holds the start value of every trained tensor.
    "--set optimizer.warmup=1 --set train.save_every=1 --set train.keep_last=9"
)
SHORTHANDS = {
    "infer": "oasis-infer --offline --threads 1 --no-stabilise",
    "stabilise": "oasis-infer --offline --threads 1",
    "route": "oasis-route --offline --threads 1",
    "eval": "oasis-eval --offline --threads 1 --output {in}/blurred.mkv --reference {in}/hq.mkv --csv out.csv "
            "--weights {in}/weights --unchecked-weights",
    "train": TRAIN + " --config nano-stage1.yaml --set start={in}/smooth-nano",
    "train-mini": TRAIN + " --config mini-stage1.yaml --set start=wan-mini --set projector_init_samples=2",
    "finetune": TRAIN + " --config finetune.yaml --set start={in}/bright-oasis-small-v3",
    "pretrain": TRAIN + " --set start=wan-mini --config",
    "train-student": TRAIN + " --config student.yaml --set start={in}/bright-oasis-student",
    "train-critic": TRAIN.replace("oasis-train", "critic_trainer") + " --config student.yaml --set start={in}/bright-oasis-student",
    "fit": TRAIN + " --config nano-stage1.yaml --set start=start --set train.parts=dit --ridge",
}
REFERENCE_OPTIONS = {
    "oasis-infer": "--precision fp32 --no-reuse",
    "oasis-route": "--precision fp32",
    "oasis-eval": "--precision fp32",
    "oasis-train": "--set precision=fp32",
    "critic_trainer": "--set precision=fp32",
}
UNUSED_KERNEL = "routing_cells_mma_kernel"  # Only its own tests launch it; src/nn/cuda/routing_cells.cpp says why.
VARIABLE = re.compile(r"\b([A-Z][A-Z_0-9]*)='([^']*)'")
FAULTS = re.compile(r".*(\[mock\] problem|has no CUDA kernels|[Tt]he CPU is used).*")


@dataclasses.dataclass
class Case:
    name: str
    flags: list[str]
    gpu: str
    limits: str
    command: str
    options: str = ""  # added to each command

    @property
    def is_planted(self) -> bool:
        return ">" in self.limits

    @property
    def lines(self) -> list[str]:
        """The commands, with their shorthands expanded."""
        steps = [step.split(maxsplit=1) for step in VARIABLE.sub("", self.command).partition("=>")[0].split("&&")]
        return [f"{SHORTHANDS[program]} {rest} {self.options}" for program, rest in steps]

    def with_seed(self, seed: int) -> "Case":
        return dataclasses.replace(self, options=f"--set seed={seed}")

    def missed_limits(self, measures: dict[str, Measure], real: bool) -> list[str]:
        text = self.limits if real else self.limits.partition("real:")[0]
        limits = {(key, side): bound for key, side, bound in re.findall(r"(\w+)([<>])(\S+)", text)}
        return [f"wanted {key}{side}{bound}" for (key, side), bound in limits.items()
                if not (measures[key].value <= float(bound) if side == "<" else measures[key].value > float(bound))]


@dataclasses.dataclass
class Outcome:
    name: str
    passed: bool
    note: str
    seconds: float = 0
    kernels: set[str] = dataclasses.field(default_factory=set)
    may_be_chance: bool = False  # it is a training that failed only by missing limits

    def add_remark(self, remark: str) -> None:
        """Extends the note's first line, which is all that the report of scripts/gpu_check shows."""
        summary, *log = self.note.splitlines()
        self.note = "\n    ".join([f"{summary}; {remark}", *log])


@dataclasses.dataclass
class Reference:
    """A case's results on the CPU, and each tensor's largest error in the runs that have measured the noise so far."""

    results: Results
    noise: Errors = dataclasses.field(default_factory=dict)
    noise_runs: int = 0


def say(text: str) -> None:
    """Prints with one write, so that the lines of several threads do not mix."""
    print(text + "\n", end="", flush=True)


def read_cases(quick: bool = False) -> list[Case]:
    lines = [line for line in (HERE / "cases.txt").read_text().splitlines() if line and not line.startswith("#")]
    lines = [re.sub(r"\[(.*?)\|(.*?)\]", r"\2" if quick else r"\1", line) for line in lines]
    rows = [[part.strip() for part in line.split("|", 3)] for line in lines]
    return [Case(head.split()[0], head.split()[1:], gpu, limits, command) for head, gpu, limits, command in rows]


def on_cpu(line: str) -> str:
    """Rewrites a command for the CPU reference, which is computed in fp32 whatever this CPU's default is."""
    line = re.sub(r"--precision \w+|--devices? \S+", "", line).replace("--gpus", "--processes")
    return f"{line} --device cpu {REFERENCE_OPTIONS[line.split()[0]]}"


def best_of_three(failure: Outcome, repeats: Iterable[Outcome]) -> Outcome:
    """Passes a case if it passes with both other seeds.

    Where rounding moves a value across the kink of a ReLU or an L1 loss, the gradient jumps. That depends on the seed, and a
    fault does not.
    """
    for repeat in repeats:
        if not repeat.passed:
            outcome = failure if repeat.may_be_chance else repeat
            outcome.add_remark("two seeds failed")
            return outcome
    failure.add_remark("two other seeds passed")
    return dataclasses.replace(failure, passed=True)


class Comparison:
    def __init__(self, options: argparse.Namespace, work: Path) -> None:
        self.options = options
        self.work = work
        self.mock = options.build / "mock_cuda"
        self.failed_kernels: set[str] = set()

    def find_fault(self, log: str) -> Optional[re.Match[str]]:
        """On a real GPU, a failed self-check only warns, so that the other kernels still get a verdict."""
        if not self.options.real:
            return FAULTS.search(log) or FAILED_KERNEL.search(log)
        for match in FAILED_KERNEL.finditer(log):
            if match[1] not in self.failed_kernels:
                self.failed_kernels.add(match[1])
                say(match[0])
        return FAULTS.search(log)

    def run(self, lines: list[str], launcher: list[str], folder: Path, variables: dict[str, str]) -> Results:
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        if any("start=start" in line for line in lines):
            shutil.copytree(self.work / "fixtures/untrained", folder / "start")
        inherited = {name: value for name, value in os.environ.items()
                     if name == "OASIS_ASSUME_CPU_BF16" or not name.startswith(("OASIS_", "MOCK_CUDA_ARCH"))}
        environment = inherited | {"XDG_CACHE_HOME": str(folder / "cache"), "XDG_CONFIG_HOME": str(folder / "config"),
                                   "OMP_NUM_THREADS": "1"} | variables
        # On a real GPU, the programs start as they do for users.
        start = subprocess.run if self.options.real else functools.partial(forked.run, self.options.build, launcher=launcher)
        for line in lines:
            program, *arguments = (word.replace("{in}", str(self.work / "fixtures")) for word in shlex.split(line))
            with (folder / "log.txt").open("a") as log:
                status = start([self.options.build / "bin" / program, *arguments], cwd=folder, env=environment,
                               stdin=subprocess.DEVNULL, stdout=log, stderr=log).returncode
            text = (folder / "log.txt").read_text(errors="replace")
            fault = self.find_fault(text)
            if status != 0 or fault:
                cause = fault or re.search(r"(?m)^error: .*", text)
                raise RuntimeError(f"{cause[0][:130] if cause else f'exit status {status}'}\nin {folder}:\n{text[-3000:]}")
        results = read_results(folder)
        shutil.rmtree(folder / "out/checkpoints", ignore_errors=True)  # Those of all cases would take gigabytes.
        return results

    def same_flow(self) -> dict[str, str]:
        """Returns variables that preload same_flow.cpp. GPU runs also compute some flows on the CPU (validation)."""
        paths = [str(self.mock), *filter(None, [os.environ.get("LD_LIBRARY_PATH")])]
        return {"LD_LIBRARY_PATH": ":".join(paths), "LD_PRELOAD": "libmock_same_flow.so"}

    def on_gpu(self, case: Case, lines: list[str], folder: Path, more: dict[str, str]) -> Results:
        if self.options.real:
            # The mock's folder has a libcuda.so.1, so the loader must not search it.
            real = {"LD_PRELOAD": f"{self.mock / 'libmock_same_flow.so'}:{self.options.preload}",
                    "NVIDIA_TF32_OVERRIDE": "0", "XDG_CACHE_HOME": str(self.work / "fixtures/cache")}  # one self-check for all
            lines = [line if re.search("--device|--gpus", line) else f"{line} --device cuda" for line in lines]
            return self.run(lines, [], folder, real | dict(VARIABLE.findall(case.command)) | more)
        variables = {"MOCK_CUDA_DIR": str(self.mock), "MOCK_CUDA_PRELOAD": "libmock_same_flow.so", "MOCK_CUDA_REPORTS": "reports",
                     "MOCK_CUDA_KNOWN_BUGS": "1"}
        # Keep the architecture that the build has kernels for.
        if case.gpu.startswith("rtx3060") and "MOCK_CUDA_ARCH" in os.environ:
            variables["MOCK_CUDA_ARCH"] = os.environ["MOCK_CUDA_ARCH"]
        launcher = [str(HERE.parent / "run"), "--values", case.gpu]
        return self.run(lines, launcher, folder, variables | dict(VARIABLE.findall(case.command)) | more)

    def on_cpu(self, case: Case, folder: Path, options: str = "") -> Results:
        return self.run([on_cpu(f"{line} {options}") for line in case.lines], [], folder, self.same_flow())

    def add_noise_run(self, case: Case, reference: Reference, folder: Path) -> None:
        reference.noise_runs += 1
        start = re.findall(r"--set start=(\S+)", case.lines[0])[-1].replace("{in}", str(self.work / "fixtures"))
        shutil.rmtree(folder, ignore_errors=True)
        fixtures.perturb(SOURCE / "models" / start, folder / "model", reference.noise_runs)
        found = self.on_cpu(case, folder / "cpu", "--set start=../model")
        for key, error in reference.results.trained.errors(found.trained).items():
            reference.noise[key] = max(error, reference.noise.get(key, 0))
        shutil.rmtree(folder)

    def measure(self, case: Case, reference: Reference, found: Results, folder: Path) -> dict[str, Measure]:
        """Measures only as much noise as the verdict needs, since a further run can only raise it."""
        while True:
            measures = differences(reference.results, found, reference.noise)
            is_above_noise = any(limit.startswith("wanted noise") for limit in case.missed_limits(measures, self.options.real))
            if not is_above_noise or reference.noise_runs == NOISE_RUNS:
                return {key: measure for key, measure in measures.items() if key in case.limits}
            self.add_noise_run(case, reference, folder / "noise")

    def compare(self, case: Case, reference: Reference, folder: Path, variables: dict[str, str]) -> Outcome:
        lines, expected_text = case.lines, case.command.partition("=>")[2]
        found = self.on_gpu(case, lines, folder / "gpu", variables)
        measures = self.measure(case, reference, found, folder)
        missed, faults = case.missed_limits(measures, self.options.real), []
        kernels = {label for _, label in report_rows(folder / "gpu", "kernel")}
        if not self.options.real:
            if not kernels:
                faults.append("nothing ran on the GPU")
            if expected_text.strip() not in (folder / "gpu/log.txt").read_text(errors="replace"):
                faults.append(f"the log lacks '{expected_text.strip()}'")
            faults += [label for _, label in report_rows(folder / "gpu", "total") if label.endswith("behind a model")]
            if not case.is_planted and ("orders" in case.flags or self.options.orders):
                faults += [f"changed by the order {name}" for name, order in ORDERS.items()
                           if self.on_gpu(case, lines, folder / name, variables | order) != found]
        note = "; ".join([" ".join(f"{key}={measure}" for key, measure in measures.items()), *missed, *faults])
        may_be_chance = bool(missed and not faults and found.trained.tensors and math.isfinite(measures["numbers"].value))
        return Outcome(case.name, not (missed or faults), note, kernels=set() if "self-check" in case.name else kernels,
                       may_be_chance=may_be_chance)

    def attempt(self, case: Case, references: dict[str, Reference], folder: Path, variables: dict[str, str]) -> Outcome:
        """`references` keeps the CPU's results for later attempts with the same seed."""
        try:
            if case.options not in references:
                references[case.options] = self.make_reference(case, folder / "cpu")
            return self.compare(case, references[case.options], folder, variables)
        except (RuntimeError, FileNotFoundError, subprocess.CalledProcessError) as error:
            return Outcome(case.name, False, str(error))

    def make_reference(self, case: Case, folder: Path) -> Reference:
        results = self.on_cpu(case, folder)
        updates = results.trained.of_kind(UPDATE)
        if updates and not any(results.trained.norms[key] for key in updates):
            raise RuntimeError("the CPU updated no weight: the case needs a step whose learning rate is not 0")
        return Reference(results)

    def check(self, case: Case) -> Outcome:
        start, folder = time.monotonic(), self.work / case.name
        references: dict[str, Reference] = {}
        outcome = self.attempt(case, references, folder, {})
        if outcome.may_be_chance:
            outcome = best_of_three(outcome, (self.attempt(case.with_seed(seed), {}, folder / f"seed-{seed}", {}) for seed in OTHER_SEEDS))
        if not outcome.passed and not case.is_planted:  # This tells a fault of our kernels from a limit that is too tight.
            control = self.attempt(case, references, folder / "without-kernels", {"OASIS_CUSTOM_KERNELS": "off"})
            outcome.add_remark(f"without our kernels: {control.note.splitlines()[0]}")
        outcome.seconds = time.monotonic() - start
        say(f"{'ok  ' if outcome.passed else 'FAIL'} {case.name:20} {outcome.seconds:3.0f} s  {outcome.note}")
        return outcome


def check_coverage(outcomes: list[Outcome]) -> Outcome:
    """Checks that every kernel was launched. A mangled name contains the kernel's name, preceded by its length."""
    launched = " ".join(name for outcome in outcomes for name in outcome.kernels if "5oasis7kernels" in name)
    sources = [path.read_text() for path in (SOURCE / "kernels").glob("*.cu") if path.name != "build_info.cu"]
    kernels = [name for text in sources for name in re.findall(r"OASIS_KERNEL\w*\(.*\)\s+void (\w+)\(", text)]
    missing = [name for name in kernels if f"{len(name)}{name}" not in launched and name != UNUSED_KERNEL]
    all_found = len(kernels) == sum(text.count("OASIS_KERNEL") for text in sources)
    note = f"{len(kernels) - 1 - len(missing)} of {len(kernels) - 1} kernels launched"
    note += f"; never: {', '.join(missing)}" * bool(missing) + "; a kernel's name was not found" * (not all_found)
    print(note)
    return Outcome("every-kernel", all_found and not missing, note)


def write_junit(path: Path, outcomes: list[Outcome]) -> None:
    suite = ElementTree.Element("testsuite")
    for outcome in outcomes:
        case = ElementTree.SubElement(suite, "testcase", classname="GpuValues", name=outcome.name, time=str(outcome.seconds))
        if not outcome.passed:
            ElementTree.SubElement(case, "failure")
    path.parent.mkdir(exist_ok=True)
    ElementTree.ElementTree(suite).write(path)


def select_cases(options: argparse.Namespace) -> list[Case]:
    cases = [case for case in read_cases(options.quick) if "quick" in case.flags or not options.quick]
    cases = [case for case in cases if any(fnmatch.fnmatch(case.name, pattern) for pattern in options.names or ["*"])]
    cases = [case for case in cases if not any(fnmatch.fnmatch(case.name, pattern) for pattern in options.without)]
    if not options.real:
        return cases
    gpus = find_gpus("cuda")
    needs = {"two GPUs": [case for case in cases if ":" in case.gpu and len(gpus) < 2],
             "bf16": [case for case in cases if "bf16" in case.command and gpus[0].capability < AMPERE],
             "the mock": [case for case in cases if case.is_planted]}
    for need, left_out in needs.items():
        if left_out:
            print(f"left out, since they need {need}: {', '.join(case.name for case in left_out)}", flush=True)
    return [case for case in cases if not any(case in left_out for left_out in needs.values())]


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", help="cases, such as 'student*' (default: all)")
    parser.add_argument("--without", action="append", default=[], metavar="NAME", help="leave out these cases")
    parser.add_argument("--quick", action="store_true", help="only the cases that scripts/test runs")
    parser.add_argument("--orders", action="store_true", help="repeat every case in three other stream orders")
    parser.add_argument("--real", action="store_true", help="use this machine's GPU instead of the mock")
    parser.add_argument("--build", type=Path, default=SOURCE / "build-gpu", help="the CUDA build (default: build-gpu)")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="keep inputs, outputs and logs there")
    parser.add_argument("--jobs", type=int, default=min(4, len(os.sched_getaffinity(0))), help="cases at a time")
    parser.add_argument("--junit", type=Path, metavar="FILE", help="write a JUnit report")
    options = parser.parse_intermixed_args()
    options.build = options.build.resolve()
    # In a rehearsal of --real this is the mock, which would make each call of FFmpeg load LibTorch.
    options.preload = os.environ.pop("LD_PRELOAD", "") if options.real else ""
    return options


def main() -> int:
    options = parse_options()
    cases = select_cases(options)
    with tempfile.TemporaryDirectory() as temporary:
        work = (options.keep or Path(temporary)).resolve()
        inputs = work / "fixtures"
        shutil.rmtree(inputs, ignore_errors=True)
        inputs.mkdir(parents=True)
        fixtures.make(SOURCE, options.build / "bin", inputs, " ".join(line for case in cases for line in case.lines))
        with ThreadPoolExecutor(options.jobs) as pool:
            outcomes = list(pool.map(Comparison(options, work).check, cases))
    if not (options.names or options.without or options.real):
        outcomes.append(check_coverage(outcomes))
    if options.junit:
        write_junit(options.junit, outcomes)
    failed = [outcome.name for outcome in outcomes if not outcome.passed]
    print(f"{len(outcomes) - len(failed)} of {len(outcomes)} value checks passed" + f"; failed: {', '.join(failed)}" * bool(failed))
    return 0 if outcomes and not failed else 1


if __name__ == "__main__":
    sys.exit(main())
