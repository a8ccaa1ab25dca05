"""Runs clang-tidy on the given C++ files within a time limit, and names every file that it did not read.

Parsing LibTorch's headers takes most of the time, so files are read in a few large units with the union of their flags.
"""

import argparse
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

# Each pattern matches files that are checked as one translation unit, so names in their unnamed namespaces must differ.
# The first match counts. Any other file is checked together with the files of its unity source.
# Test programs with their own main(), such as those of releases, are in no group.
GROUPS = [
    r"src/(nn|frame_ops|core|train)/cuda/|tests/gpu/",
    r"src/(core|report|config|checkpoint|media|nn|frame_ops|flow|model|trainable|catalogue|losses|degrade|data)/(?!.*_(avx\w+|baseline)\.cpp)",
    r"src/(routing|metrics|convert|train|infer|jobs|distill|eval|bench|cli)/",
    r"tests/(support|core|config|checkpoint|media|nn|frame_ops|flashvsr|model|catalogue|convert|flow|losses|degrade|data)/(?!preload/)",
    r"tests/(routing|metrics|train|infer|jobs|distill|eval|bench|compat|fuzz)/(?![0-9a-f]{7,8}/|adapters/trainer)",
]

# A change of the checks, or of clang-tidy's version, affects every file.
SETTINGS = {Path(".clang-tidy"), Path("scripts/requirements.txt")}


@dataclass(frozen=True)
class CompileCommand:
    directory: str
    command: str
    file: Path

    def sources(self) -> set[Path]:
        if self.file.parent.name != "Unity" or not self.file.exists():
            return {self.file.resolve()}
        lines = self.file.read_text().splitlines()
        return {Path(line.split('"')[1]).resolve() for line in lines if line.startswith('#include "')}

    def flags(self) -> list[tuple[str, ...]]:
        """Returns the flags that affect parsing. GCC's precompiled header is left out, since clang cannot use it."""
        words = iter(shlex.split(self.command)[1:])
        kept = [(word, next(words)) if word == "-isystem" else (word,) for word in words]
        return [flag for flag in kept if flag[0].startswith(("-I", "-D", "-isystem", "-std=", "-m"))]

    def forced_includes(self) -> list[str]:
        """Returns the source of the precompiled header, on which a file may rely without including it."""
        words = shlex.split(self.command)
        return [header for flag, header in zip(words, words[1:]) if flag == "-include"]


@dataclass(frozen=True)
class Unit:
    compiled_like: list[CompileCommand]
    files: list[Path]


def build_jobs() -> int:
    """Returns how many compilers may run at once."""
    result = subprocess.run([Path(__file__).with_name("build_jobs")], stdout=subprocess.PIPE, text=True)
    if result.returncode != 0:
        sys.exit(result.returncode)
    return int(result.stdout)


def read_commands(builds: list[Path]) -> list[CompileCommand]:
    return [
        CompileCommand(entry["directory"], entry["command"], Path(entry["file"]))
        for build in builds
        for entry in json.loads((build / "compile_commands.json").read_text())
        if not entry["file"].endswith((".cu", "cmake_pch.hxx.cxx"))
    ]


def group_files(files: set[Path], commands: list[CompileCommand]) -> tuple[list[Unit], list[Path]]:
    """Returns the units, and the files that no build compiles. The first build that compiles a file gives its flags."""
    units: dict[object, Unit] = {}
    left = set(files)
    for command in commands:
        for file in sorted(left & command.sources()):
            group = next((folders for folders in GROUPS if re.match(folders, os.path.relpath(file))), command)
            unit = units.setdefault(group, Unit([], []))
            unit.files.append(file)
            if command not in unit.compiled_like:
                unit.compiled_like.append(command)
            left.remove(file)
    return sorted(units.values(), key=lambda unit: -len(unit.files)), sorted(left)


def nearest_command(file: Path, commands: list[CompileCommand]) -> CompileCommand:
    """Returns the command of the compiled file with the closest path.

    On a tie the longest command wins, since it has the most include paths.
    """

    def closeness(command: CompileCommand) -> tuple[int, int]:
        shared = max((len(Path(os.path.commonpath([file, source])).parts) for source in command.sources()), default=0)
        return shared, len(command.command)

    return max(commands, key=closeness)


def git_files(*arguments: str) -> set[Path]:
    result = subprocess.run(["git", arguments[0], "-z", *arguments[1:]], capture_output=True, text=True)
    if result.returncode != 0:
        sys.exit(f"[lint] error: git cannot list the changed files: {result.stderr.strip()}")
    return {Path(name) for name in result.stdout.split("\0") if name}


def affected_since(commit: str) -> set[Path]:
    """Returns the files that differ from `commit`, and those that include one of them, directly or not.

    An #include stands for every file whose path ends with its text, so the result may have too many files.
    """
    untracked = git_files("ls-files", "--others", "--exclude-standard")
    known = git_files("ls-files") | untracked
    affected = git_files("diff", "--name-only", "--no-renames", commit, "--") | untracked
    if affected & SETTINGS:
        return known
    includers: dict[tuple[str, ...], list[Path]] = {}
    for file in known:
        if file.suffix in (".h", ".cpp", ".cuh", ".inl") and file.is_file():
            for text in re.findall(r'^\s*#\s*include\s*["<](.+?)[">]', file.read_text(errors="replace"), re.MULTILINE):
                includers.setdefault(tuple(part for part in Path(text).parts if part != ".."), []).append(file)
    waiting = list(affected)
    while waiting:
        parts = waiting.pop().parts
        found = {file for start in range(len(parts)) for file in includers.get(parts[start:], [])} - affected
        affected |= found
        waiting += found
    return affected


def unit_key(compile_command: list[str], directory: str, clang_tidy: list[str]) -> "str | None":
    """Hashes all that a unit's findings depend on, except where the checkout is. None if it cannot be preprocessed."""
    listed = subprocess.run([*compile_command, "-M"], cwd=directory, capture_output=True, text=True)
    if listed.returncode != 0:
        return None
    headers = shlex.split(listed.stdout.replace("\\\n", " "))[2:]
    # Only the unit's own part of the line filter counts, so a new file elsewhere does not change the key.
    *options, line_filter = clang_tidy
    reported = [header for header in headers if json.dumps(os.path.relpath(Path(directory, header))) in line_filter]
    settings = " ".join([*compile_command[:-1], *options, *headers, *reported]).replace(str(Path.cwd()), "")
    digest = hashlib.sha256(settings.encode() + Path(".clang-tidy").read_bytes())
    for header in headers:
        digest.update(Path(directory, header).read_bytes())
    return digest.hexdigest()


def run_unit(
    unit: Unit, clang_tidy: list[str], deadline: float, cache: "Path | None"
) -> "subprocess.CompletedProcess[str] | None":
    """Runs clang-tidy on a unit. Returns None if the deadline passes before it finishes."""
    if time.monotonic() >= deadline:
        return None
    with tempfile.TemporaryDirectory() as folder:
        source = Path(folder, "unit.cpp")
        forced = dict.fromkeys(header for command in unit.compiled_like for header in command.forced_includes())
        source.write_text("".join(f'#include "{file}"\n' for file in [*forced, *unit.files]))
        flags = dict.fromkeys(flag for command in unit.compiled_like for flag in command.flags())
        arguments = [shlex.split(unit.compiled_like[0].command)[0], *(word for flag in flags for word in flag), "-c", str(source)]
        entry = {"directory": unit.compiled_like[0].directory, "file": str(source), "arguments": arguments}
        Path(folder, "compile_commands.json").write_text(json.dumps([entry]))
        key = cache and unit_key(arguments, unit.compiled_like[0].directory, clang_tidy)
        if cache and key and (cache / key).exists():
            return subprocess.CompletedProcess(clang_tidy, 0)
        try:
            result = subprocess.run(
                [*clang_tidy, "-p", folder, str(source)], capture_output=True, text=True, timeout=deadline - time.monotonic()
            )
        except subprocess.TimeoutExpired:
            return None
    if cache and key and result.returncode == 0:
        cache.mkdir(parents=True, exist_ok=True)
        (cache / key).touch()
    return result


def names(files: list[Path]) -> str:
    return " ".join(os.path.relpath(file) for file in files)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--clang-tidy", required=True)
    parser.add_argument("--build", type=Path, action="append", required=True, help="a configured build; may be repeated")
    parser.add_argument("--seconds", type=float, required=True)
    parser.add_argument("--cache", type=Path, help="a folder that remembers which units had no findings")
    parser.add_argument("--since", metavar="COMMIT", help="read only the sources that changes since this commit affect")
    parser.add_argument("files", type=Path, nargs="+", help="sources and headers; findings in other files are ignored")
    arguments = parser.parse_args()

    sources = {file for file in arguments.files if file.suffix == ".cpp"}
    unchanged = sources - affected_since(arguments.since) if arguments.since else set()
    commands = read_commands(arguments.build)
    units, uncompiled = group_files({file.resolve() for file in sources - unchanged}, commands)
    has_cuda = any("mock_cuda" in command.file.parts for command in commands)
    need_cuda = [] if has_cuda else [file for file in uncompiled if re.search("cuda|^tests/gpu/", os.path.relpath(file))]
    units += [Unit([nearest_command(file, commands)], [file]) for file in uncompiled if file not in need_cuda]

    clang_tidy = [
        arguments.clang_tidy,
        "--quiet",
        f"--config-file={Path('.clang-tidy').resolve()}",
        "--checks=-bugprone-suspicious-include,-bugprone-unchecked-optional-access",
        "--warnings-as-errors=*",
        "--header-filter=.*",
        "--extra-arg=-fno-openmp",
        "--extra-arg=-w",  # compiler warnings are the build's job
        "--line-filter=" + json.dumps([{"name": str(file)} for file in arguments.files]),  # last, for unit_key
    ]
    deadline = time.monotonic() + arguments.seconds
    failed = False
    unread: list[Path] = []
    with ThreadPoolExecutor(build_jobs()) as pool:
        for unit, result in zip(units, pool.map(lambda unit: run_unit(unit, clang_tidy, deadline, arguments.cache), units)):
            if result is None:
                unread += unit.files
            elif result.returncode != 0:
                failed = True
                print(result.stdout or f"clang-tidy failed on {names(unit.files)}:\n{result.stderr}", flush=True)

    if need_cuda:
        print(f"[lint] clang-tidy did not read what only a CUDA build compiles (scripts/gpu_check --build): {names(need_cuda)}")
    if unchanged:
        print(f"[lint] clang-tidy skipped {len(unchanged)} source files that are as in {arguments.since}; --all reads them")
    if unread:
        print(f"[lint] clang-tidy ran out of its {arguments.seconds:g} s (OASIS_LINT_SECONDS) before it read: {names(unread)}")
    print(f"[lint] clang-tidy read {sum(len(unit.files) for unit in units) - len(unread)} source files")
    return 1 if failed or unread else 0


if __name__ == "__main__":
    sys.exit(main())
