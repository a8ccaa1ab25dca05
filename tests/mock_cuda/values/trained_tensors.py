"""Reads the tensors of a training run, and compares two runs tensor by tensor.

Training amplifies rounding errors, in some tensors far more than in others. So an error is measured against the noise,
which is the error of CPU runs whose start weights differ in the last place.
"""

import array
import dataclasses
import functools
import json
import math
import operator
import statistics
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from safetensors_io import read_tensors

Key = tuple[str, str]  # a kind, such as UPDATE, and the name of a tensor
Errors = dict[Key, float]

START, MOMENT, UPDATE, EMA, BUFFER, SAVED = "start value", "first moment", "update", "EMA's update", "buffer", "saved file"
ALWAYS_ALLOWED = 1e-3  # a relative error that passes whatever the noise is
WEIGHT_ROUNDING = 2**-22  # a few units in the last place of fp32


class Measure(NamedTuple):
    value: float
    place: str = ""  # the tensor that has this value

    def __str__(self) -> str:
        return f"{self.value:.2g}" + f" ({self.place})" * bool(self.place)


def slices(values: array.array) -> Iterator[tuple[float, ...]]:
    """Yields the values in parts, since millions of Python floats at once take much time and memory."""
    return (tuple(values[first : first + 4096]) for first in range(0, len(values), 4096))


def norm(values: array.array) -> float:
    return math.hypot(*(math.hypot(*part) for part in slices(values)))


def distance(a: array.array, b: array.array) -> float:
    return 0 if a.tobytes() == b.tobytes() else math.hypot(*map(math.dist, slices(a), slices(b)))


def ratio(a: float, b: float) -> float:
    return 0 if a == 0 else a / b if b > 0 else math.inf


@dataclasses.dataclass
class Trained:
    """The tensors of one run. In the comparisons, this run is the reference."""

    tensors: dict[Key, array.array]

    @functools.cached_property
    def norms(self) -> dict[Key, float]:
        return {key: norm(values) for key, values in self.tensors.items()}

    def of_kind(self, kind: str) -> list[Key]:
        return [key for key in self.tensors if key[0] == kind]

    def scale(self, key: Key) -> float:
        """What an error is relative to.

        An update is only as precise as the weights that it is added to, and LibTorch rounds the weight decay differently
        on a GPU. That would dominate in a tensor without a gradient, so the rounding of the weights is always allowed.
        """
        kind, name = key
        return max(self.norms[key], self.norms[START, name] * WEIGHT_ROUNDING / ALWAYS_ALLOWED if kind in (UPDATE, EMA) else 0)

    def errors(self, other: "Trained") -> Errors:
        errors = {}
        for key, values in self.tensors.items():
            difference = distance(values, other.tensors[key])
            if not math.isfinite(difference + self.norms[key]):
                raise RuntimeError(f"the {key[0]} {key[1]} is not finite")
            errors[key] = ratio(difference, self.scale(key))
        return errors

    def measures(self, other: "Trained", noise: Errors) -> dict[str, Measure]:
        """The measures noise, gradients and update of cases.txt."""
        errors, moments = self.errors(other), self.of_kind(MOMENT)
        gradients = ratio(math.hypot(*(distance(self.tensors[key], other.tensors[key]) for key in moments)),
                          math.hypot(*(self.norms[key] for key in moments)))
        updates = {key[1]: sorted([self.norms[key], norm(other.tensors[key])], reverse=True) for key in self.of_kind(UPDATE)}
        return {"noise": multiple_of_noise(errors, noise), "gradients": Measure(gradients),
                "update": max(Measure(ratio(*norms), name) for name, norms in updates.items())}


def multiple_of_noise(errors: Errors, noise: Errors) -> Measure:
    """Finds the error that is the largest multiple of its tensor's noise, or of its kind's median noise if that is larger."""
    medians = {kind: statistics.median(noise.get(key, 0) for key in errors if key[0] == kind) for kind, _ in errors}
    multiple, error, (kind, name) = max(
        (ratio(error, max(noise.get(key, 0), medians[key[0]])) if error > ALWAYS_ALLOWED else 0, error, key)
        for key, error in errors.items())
    return Measure(multiple, f"{kind} {name}, off by {error:.2g}")


def read_parameters(checkpoint: Path, *states: str) -> Iterator[dict[str, array.array]]:
    """Joins the ranks' shards of each of the optimizer's `states`, and splits them by parameter. A missing state is empty."""
    shards = [read_tensors(path) for path in sorted(checkpoint.glob("optimizer-*.safetensors"))]
    parameters = json.loads((checkpoint / "state.json").read_bytes())["parameters"]
    for state in states:
        flat, end = sum((shard[state][1] for shard in shards if state in shard), array.array("f")), 0
        yield {name: flat[end : (end := end + math.prod(shape))] for name, shape in parameters if flat}


def read_buffers(folder: Path) -> dict[str, array.array]:
    """Returns the buffers that critic_trainer has written, which must be the same on all ranks."""
    ranks = [read_tensors(path) for path in sorted(folder.glob("buffers-*.safetensors"))]
    for rank, buffers in enumerate(ranks[1:], 1):
        if different := [name for name in buffers if buffers[name] != ranks[0][name]]:
            raise RuntimeError(f"ranks 0 and {rank} differ in the buffers {', '.join(different)}")
    return {name: values for buffers in ranks[:1] for name, (_, values) in buffers.items()}


def joined_tensors(path: Path) -> array.array:
    return array.array("f", b"".join(values for _, (_, values) in sorted(read_tensors(path).items())))


def read_trained(folder: Path) -> Trained:
    """Reads the run in `folder`/out, if there is one. Its first step must be saved, and have a learning rate of 0."""
    checkpoints = sorted(folder.glob("out/checkpoints/step-*"))
    if not checkpoints:
        return Trained({})
    (start,) = read_parameters(folder / "out/checkpoints/step-00000001", "master")
    final, moments, ema = read_parameters(checkpoints[-1], "master", "exp_avg", "ema")

    def since_start(tensors: dict[str, array.array]) -> dict[str, array.array]:
        return {name: array.array("f", map(operator.sub, values, start[name])) for name, values in tensors.items()}

    kinds = {
        START: start,
        MOMENT: moments,
        UPDATE: since_start(final),
        EMA: since_start(ema),
        BUFFER: read_buffers(folder),
        SAVED: {path.name: joined_tensors(path) for path in [*folder.glob("out/*.safetensors"), *folder.glob("out/model/*.safetensors")]},
    }
    return Trained({(kind, name): values for kind, tensors in kinds.items() for name, values in tensors.items()})
