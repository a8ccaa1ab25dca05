"""Finds the GPUs, cores, RAM and disk space that the check may use."""

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Optional

TURING, AMPERE = 7.5, 8.0
SMALLEST_MIG_GB = 4.5
MODELS, HUB = "installed models", "Hugging Face cache"


@dataclass(frozen=True)
class Gpu:
    selector: str  # its entry in CUDA_VISIBLE_DEVICES
    description: str
    capability: float
    vram: Optional[float]  # free GB, or None if it shares the host's RAM
    exclusive: bool = False  # its compute mode admits one process at a time


@dataclass(frozen=True)
class Disk:
    """A file system other than that of the results."""

    folder: Path
    free: float  # GB


@dataclass(frozen=True)
class Machine:
    gpus: tuple[Gpu, ...]  # none with DEVICE=cpu; a step for one GPU uses the first
    ram: float  # available GB
    disk: float  # free GB in the folder of the results
    tools: frozenset[str] = frozenset()
    other_disks: Mapping[str, Disk] = field(default_factory=dict)  # of MODELS and HUB, where they are not on that disk
    cores: int = 1

    @property
    def capability(self) -> float:
        return self.gpus[0].capability if self.gpus else 0

    def describe(self) -> str:
        gpus = [gpu.description for gpu in self.gpus] or ["DEVICE=cpu: no GPU is checked"]
        others = "".join(f", {disk.free:.0f} GB in {disk.folder}" for disk in dict.fromkeys(self.other_disks.values()))
        return "\n".join([*gpus, f"free: {self.cores} cores, {self.ram:.1f} GB of RAM, {self.disk:.0f} GB of disk{others}"])


def query(fields: str) -> list[list[str]]:
    """Returns a row of nvidia-smi for each GPU, without the lines that report a broken one."""
    command = [shutil.which("nvidia-smi") or "/usr/lib/wsl/lib/nvidia-smi", f"--query-gpu={fields}", "--format=csv,noheader"]
    lines = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False).stdout.splitlines()
    return [line.split(", ") for line in lines if line.count(", ") >= fields.count(",")]


def find_gpus(device: str) -> tuple[Gpu, ...]:
    """Returns the first two usable GPUs of CUDA_VISIBLE_DEVICES, or the one that `cuda:N` names. Exits without one."""
    rows = query("uuid,compute_cap,compute_mode,memory.free,name,driver_version,memory.total,clocks.sm")
    visible = os.environ.get("CUDA_VISIBLE_DEVICES", ",".join(map(str, range(len(rows)))))
    selectors = visible.replace(",", " ").split()
    if ":" in device:
        selectors = selectors[int(device.partition(":")[2]):][:1]
    gpus = []
    for selector in selectors:
        is_mig = selector.startswith("MIG-")  # nvidia-smi describes only the whole GPU
        for index, (uuid, capability, mode, free, *facts) in enumerate(rows):
            is_selected = is_mig or selector == str(index) or uuid.startswith(selector)
            if is_selected and re.fullmatch(r"\d+\.\d", capability) and float(capability) >= TURING:
                vram = int(free.split()[0]) * 2**20 / 1e9 if free[:1].isdigit() else None
                is_partition = is_mig or "Permissions" in free
                gpus.append(Gpu(selector, ", ".join(facts), float(capability), SMALLEST_MIG_GB if is_partition else vram,
                                mode == "Exclusive_Process"))
                break
    if not gpus:
        sys.exit(f"error: DEVICE={device} and CUDA_VISIBLE_DEVICES='{visible}' select no GPU of compute capability "
                 f"{TURING} or newer. Compare them with the output of nvidia-smi.")
    return tuple(gpus[:2])


def numbers(file: Path, pattern: str) -> list[int]:
    return [int(text) for text in re.findall(pattern, file.read_text())] if os.access(file, os.R_OK) else []


def cgroups(root: Path, controller: str) -> list[Path]:
    """Returns the folders of this process's control groups and of their parents, in version 1 and 2."""
    entries = re.findall(rf"(?m)^\d+:({controller}|):/(.*)$", (root / "proc/self/cgroup").read_text())
    return [root / "sys/fs/cgroup" / name / group for name, path in entries for group in (Path(path), *Path(path).parents)]


def available_ram(root: Path = Path("/")) -> float:
    """Returns the available GB, within the limits of a container or a Slurm job."""
    limits = [1024 * kib for kib in numbers(root / "proc/meminfo", r"MemAvailable: *(\d+)")]
    for group in cgroups(root, "memory"):
        limits += numbers(group / "memory.max", r"\d+") + numbers(group / "memory.limit_in_bytes", r"\d+")
    return min(limits) / 1e9


def available_cores(root: Path = Path("/")) -> int:
    """Returns the cores of the affinity mask, within a container's quota."""
    limits = [len(os.sched_getaffinity(0))]
    for group in cgroups(root, "cpu,cpuacct"):
        quota = [number for name in ("cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us") for number in numbers(group / name, r"-?\d+")]
        if len(quota) == 2 and quota[0] > 0:  # microseconds of CPU time, and of the period
            limits.append(max(1, quota[0] // quota[1]))
    return min(limits)


def free_disk(folder: Path) -> float:
    return shutil.disk_usage(next(path for path in (folder, *folder.parents) if path.exists())).free / 1e9


def download_folders() -> dict[str, Path]:
    """Returns where oasis-models puts its downloads (docs/models.md)."""
    def named(variable: str) -> str:
        return os.environ.get(variable, "")

    cache = named("XDG_CACHE_HOME") or "~/.cache"
    hub = named("HF_HUB_CACHE") or named("HUGGINGFACE_HUB_CACHE") or Path(named("HF_HOME") or f"{cache}/huggingface", "hub")
    return {MODELS: Path(named("OASIS_MODELS_DIR") or f"{cache}/oasis/models").expanduser(), HUB: Path(hub).expanduser()}


def find_other_disks(out: Path, folders: Mapping[str, Path]) -> dict[str, Disk]:
    """Folders with the same free space share a disk. Device numbers would miss that for subvolumes and in containers."""
    disks = [Disk(folder, free_disk(folder)) for folder in (out, *folders.values())]
    shared = [next(first for first in disks if abs(first.free - disk.free) < 0.1) for disk in disks[1:]]
    return {store: disk for store, disk in zip(folders, shared) if disk is not disks[0]}
