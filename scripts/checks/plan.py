"""Decides which steps run on a machine, at which size, and when. Nothing here touches that machine."""

import itertools
from collections import defaultdict
from collections.abc import Callable, Collection, Mapping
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
    processes: int = 1  # that use one GPU at the same time


@dataclass(frozen=True)
class Step:
    """Consecutive rows of one name are alternatives. The first that fits the machine runs."""

    name: str
    needs: Needs
    action: Callable[[Runner], None]
    size: str = ""
    after: tuple[str, ...] = ()  # the earlier steps that must have passed
    downloads: tuple[str, ...] = ()  # names in the catalogue
    hours: float = 1  # a command that takes longer is assumed to hang
    cores: Optional[int] = None  # how many it uses beside other steps; None if it runs alone, as a timed step must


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
    if needs.processes > 1 and any(gpu.exclusive for gpu in gpus):
        return "needs a GPU whose compute mode is not EXCLUSIVE_PROCESS"
    if needs.tool and needs.tool not in machine.tools:
        return f"needs {needs.tool}"
    amounts = [("VRAM", needs.vram, gpu.vram) for gpu in gpus if gpu.vram is not None]
    ram = needs.ram if amounts else needs.ram + needs.vram  # without VRAM, the tensors are in RAM too
    amounts.append(("RAM", ram, machine.ram))
    amounts += [(f"disk in {disk.folder}" if disk else "disk", size, free_space[disk]) for disk, size in space.items()]
    return "; ".join(f"needs {needed:.3g} GB of {what}, has {free:.1f}" for what, needed, free in amounts if needed > free)


def select(steps: list[Step], names: Collection[str]) -> list[Step]:
    """Returns the named steps and those that they need, or all steps if none is named."""
    known = dict.fromkeys(step.name for step in steps)
    if unknown := [name for name in names if name not in known]:
        raise ValueError(f"there is no step {', '.join(unknown)}; with these options, the steps are {' '.join(known)}")
    wanted = set(names or known)
    for step in reversed(steps):
        if step.name in wanted:
            wanted.update(step.after)
    return [step for step in steps if step.name in wanted]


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
        obstacle = obstacle or next((f"needs the step {other}" for other in step.after if decisions[other].obstacle), "")
        if not obstacle:
            free_space = {disk: free - space.get(disk, 0) for disk, free in free_space.items()}
            missing = {entry: download for entry, download in missing.items() if entry not in step.downloads}
        size = sum(download.size for download in downloads)
        decisions[name] = Decision(step, obstacle, 0 if obstacle else size)
    return list(decisions.values())


def fit_together(steps: list[Step], machine: Machine) -> bool:
    cores = [step.cores for step in steps if step.cores is not None]
    needs = [step.needs for step in steps]
    total = Needs(0, sum(each.vram for each in needs), sum(each.ram for each in needs), 0, max(each.gpus for each in needs),
                  processes=sum(each.processes for each in needs))
    return len(cores) == len(steps) and sum(cores) <= machine.cores and not find_obstacle(total, machine, {}, {})


def next_step(waiting: list[Step], running: list[Step], machine: Machine) -> Optional[Step]:
    """Returns the first waiting step that can start now. No step overtakes one that runs alone."""
    if not running:
        return next(iter(waiting), None)
    unfinished = {step.name for step in waiting + running}
    candidates = itertools.takewhile(lambda step: step.cores is not None, waiting)
    return next((step for step in candidates if unfinished.isdisjoint(step.after) and fit_together([*running, step], machine)), None)
