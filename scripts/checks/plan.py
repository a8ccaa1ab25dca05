"""Decides which steps run on a machine, and at which size. Nothing here touches that machine."""

import itertools
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace

from .machine import Machine
from .runner import Runner


@dataclass(frozen=True)
class Needs:
    capability: float
    vram: float  # in GB, like ram and disk
    ram: float
    disk: float  # what the step leaves behind, apart from its downloads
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
class Decision:
    step: Step
    obstacle: str  # why the step is skipped; empty if it runs
    download: float  # GB


def find_obstacle(needs: Needs, machine: Machine) -> str:
    if len(machine.gpus) < needs.gpus:
        return "needs a GPU" if needs.gpus == 1 else f"needs {needs.gpus} GPUs"
    gpus = machine.gpus[:needs.gpus]
    if any(gpu.capability < needs.capability for gpu in gpus):
        return f"needs compute capability {needs.capability}"
    if needs.tool and needs.tool not in machine.tools:
        return f"needs {needs.tool}"
    amounts = [("VRAM", needs.vram, gpu.vram) for gpu in gpus if gpu.vram is not None]
    ram = needs.ram if amounts else needs.ram + needs.vram  # without VRAM, the tensors are in RAM too
    amounts += [("RAM", ram, machine.ram), ("disk", needs.disk, machine.disk)]
    return "; ".join(f"needs {needed:.3g} GB of {what}, has {free:.1f}" for what, needed, free in amounts if needed > free)


def decide(steps: list[Step], machine: Machine, missing: Mapping[str, float]) -> list[Decision]:
    """`missing` has the GB of each download that is not installed yet."""
    decisions: dict[str, Decision] = {}
    for name, alternatives in itertools.groupby(steps, lambda step: step.name):
        for step in alternatives:
            download = sum(missing.get(entry, 0) for entry in step.downloads)
            needs = replace(step.needs, disk=step.needs.disk + download)
            obstacle = find_obstacle(needs, machine)
            if not obstacle:
                break
        if not obstacle and step.after and decisions[step.after].obstacle:
            obstacle = f"needs the step {step.after}"
        if not obstacle:
            machine = replace(machine, disk=machine.disk - needs.disk)
            missing = {entry: size for entry, size in missing.items() if entry not in step.downloads}
        decisions[name] = Decision(step, obstacle, 0 if obstacle else download)
    return list(decisions.values())
