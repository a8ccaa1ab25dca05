"""Decides which steps run on a machine, and at which size. Nothing here touches that machine."""

import itertools
from collections import defaultdict
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Optional

from .machine import Disk, Machine
from .runner import Runner


@dataclass(frozen=True)
class Needs:
    capability: float
    vram: float  # in GB, like ram and disk
    ram: float
    disk: float  # what the step leaves in the folder of the results
    gpus: int
    tool: str = ""


@dataclass(frozen=True)
class Step:
    """Consecutive rows of one name are alternatives. The first that fits the machine runs."""

    name: str
    needs: Needs
    action: Callable[[Runner], None]
    size: str = ""
    after: str = ""  # the step that must have passed
    downloads: tuple[str, ...] = ()  # names in the catalogue
    hours: float = 1  # a command that takes longer is assumed to hang


@dataclass(frozen=True)
class Download:
    size: float  # GB
    stored: Mapping[str, float]  # the GB that it then takes in MODELS and in HUB


@dataclass(frozen=True)
class Decision:
    step: Step
    obstacle: str  # why the step is skipped; empty if it runs
    download: float  # GB


Space = dict[Optional[Disk], float]  # GB by disk; None is that of the results


def space_for(step: Step, downloads: list[Download], machine: Machine) -> Space:
    space: Space = defaultdict(float, {None: step.needs.disk})
    for download in downloads:
        for store, size in download.stored.items():
            space[machine.other_disks.get(store)] += size
    return space


def find_obstacle(needs: Needs, machine: Machine, space: Space, free_space: Space) -> str:
    if len(machine.gpus) < needs.gpus:
        return "needs a GPU" if needs.gpus == 1 else f"needs {needs.gpus} GPUs"
    gpus = machine.gpus[:needs.gpus]
    if any(gpu.capability < needs.capability for gpu in gpus):
        return f"needs compute capability {needs.capability}"
    if needs.tool and needs.tool not in machine.tools:
        return f"needs {needs.tool}"
    amounts = [("VRAM", needs.vram, gpu.vram) for gpu in gpus if gpu.vram is not None]
    ram = needs.ram if amounts else needs.ram + needs.vram  # without VRAM, the tensors are in RAM too
    amounts.append(("RAM", ram, machine.ram))
    amounts += [(f"disk in {disk.folder}" if disk else "disk", size, free_space[disk]) for disk, size in space.items()]
    return "; ".join(f"needs {needed:.3g} GB of {what}, has {free:.1f}" for what, needed, free in amounts if needed > free)


def decide(steps: list[Step], machine: Machine, missing: Mapping[str, Download]) -> list[Decision]:
    """`missing` has the downloads that are not installed yet."""
    free_space: Space = {None: machine.disk}
    free_space.update((disk, disk.free) for disk in machine.other_disks.values())
    decisions: dict[str, Decision] = {}
    for name, alternatives in itertools.groupby(steps, lambda step: step.name):
        for step in alternatives:
            downloads = [missing[entry] for entry in step.downloads if entry in missing]
            space = space_for(step, downloads, machine)
            obstacle = find_obstacle(step.needs, machine, space, free_space)
            if not obstacle:
                break
        if not obstacle and step.after and decisions[step.after].obstacle:
            obstacle = f"needs the step {step.after}"
        if not obstacle:
            free_space = {disk: free - space.get(disk, 0) for disk, free in free_space.items()}
            missing = {entry: download for entry, download in missing.items() if entry not in step.downloads}
        size = sum(download.size for download in downloads)
        decisions[name] = Decision(step, obstacle, 0 if obstacle else size)
    return list(decisions.values())
