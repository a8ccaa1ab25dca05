"""Writes the golden fixture dists/gradient.safetensors, with a distance and its gradient from the authors' package.

The weights are those that dists/uint8_odd.safetensors gives by a formula (tests/golden/AREAS.md).

Usage: make_dists_fixture.py [FOLDER]    (default: tests/golden)
Needs: pip install DISTS-pytorch==0.1 torch==2.11.0 torchvision==0.26.0 safetensors
"""

from __future__ import annotations

import json
import math
import sys
from pathlib import Path
from typing import Any
from unittest import mock

import numpy as np
import torch
import torchvision
from DISTS_pytorch import DISTS
from safetensors import safe_open
from safetensors.torch import save_file

GOLDEN = Path(__file__).resolve().parents[1] / "golden"
SHAPE = (1, 3, 19, 26)


def by_formula(name: str, shape: list[int], scale: float, offset: float) -> torch.Tensor:
    seed = 2166136261
    for byte in name.encode():
        seed = (seed ^ byte) * 16777619 % 2**32
    x = np.arange(math.prod(shape), dtype=np.uint32) * np.uint32(2654435761) + np.uint32(seed)
    x = (x ^ x >> 16) * np.uint32(0x85EBCA6B)
    x = (x ^ x >> 13) * np.uint32(0xC2B2AE35)
    x ^= x >> 16
    return torch.from_numpy((x / 2**32 - 0.5) * scale + offset).float().view(shape)


def make_reference(weights: dict[str, torch.Tensor]) -> Any:
    """Returns the authors' network in float64. Its constructor would download VGG-16, so it is given this one."""
    vgg = torchvision.models.vgg16()
    vgg.features.load_state_dict({name.removeprefix("features."): weights[name] for name in weights if "." in name})
    with mock.patch("torchvision.models.vgg16", return_value=vgg):
        dists = DISTS(load_weights=False)
    dists.alpha.data, dists.beta.data = weights["alpha"], weights["beta"]
    return dists.double()


def main() -> None:
    with safe_open(GOLDEN / "dists/uint8_odd.safetensors", "pt") as file:
        metadata = file.metadata()
    formula = json.loads(metadata["config"])["formula"]
    dists = make_reference({name.removeprefix("weights."): by_formula(formula["prefix"] + name, *recipe)
                            for name, recipe in formula["tensors"].items()})

    random = np.random.RandomState(0)
    ref = torch.from_numpy(random.randint(40, 216, SHAPE)).byte()
    pred = (ref + torch.from_numpy(random.randint(-40, 40, SHAPE))).byte()
    symmetric = (pred.double() / 127.5 - 1).requires_grad_()
    distance = dists((symmetric + 1) / 2, ref.double() / 255, require_grad=True)
    (gradient,) = torch.autograd.grad(distance, symmetric)

    metadata["config"] = json.dumps({"formula": formula, "gradient": True})
    metadata["tolerance"] = json.dumps({"distance": {"atol": 2e-6, "rtol": 1e-4},
                                        "grad_pred": {"atol": 1e-3 * gradient.abs().max().item(), "rtol": 0.0}})
    metadata["note"] = f"The gradient for pred in [-1, 1]. Written by tests/golden_suite/{Path(__file__).name}."
    path = (Path(sys.argv[1]) if len(sys.argv) > 1 else GOLDEN) / "dists/gradient.safetensors"
    path.parent.mkdir(parents=True, exist_ok=True)
    save_file({"input.pred": pred, "input.ref": ref, "output.distance": distance.detach().view(1),
               "output.grad_pred": gradient.float()}, path, metadata)
    print(f"{path}: DISTS {distance.item()}")


if __name__ == "__main__":
    main()
