#!/usr/bin/env python3
"""Writes the fixtures of tests/model/weight_file_test.cpp into this folder. Needs `pip install spandrel==0.4.2`.

Each holds inputs and what spandrel makes of them in fp32, after loading a weight file as it would a user's. The
weights are not stored: `values` derives them, here and in the test, from the list of tensors in the metadata.
"""
import json
import math
import re
import tempfile
from dataclasses import astuple, dataclass
from pathlib import Path
from typing import Iterator

import spandrel
import torch
from safetensors.torch import save_file
from spandrel.architectures.Compact import Compact
from spandrel.architectures.ESRGAN import ESRGAN
from spandrel.architectures.SPAN import SPAN


@dataclass
class Spec:
    """A tensor whose values are uniform within `offset` ± `gain`."""

    name: str
    shape: list[int]
    gain: float
    offset: float = 0


def values(index: int, spec: Spec) -> torch.Tensor:
    i = torch.arange(math.prod(spec.shape)) + 1009 * (index + 1)
    uniform = (i * i % 65521 * i % 65521).double() / 32760 - 1
    return (uniform * spec.gain + spec.offset).float().view(spec.shape)


def specs_of(network: torch.nn.Module) -> list[Spec]:
    specs = []
    for name, tensor in network.state_dict().items():
        gain = math.sqrt(3 / tensor[0].numel()) if tensor.dim() == 4 else 0.3
        if re.search(r"RDB\d\.conv5|conv_1\.sk", name):
            gain *= 8  # so that the deepest layers show in the output
        specs.append(Spec(name, list(tensor.shape), gain))
    return specs


def rename_esrgan(specs: list[Spec], style: str, blocks: int, doublings: int) -> None:
    """From the original ESRGAN's keys to those of its second version (BSRGAN's) or of Real-ESRGAN."""
    new = style == "new"
    rules = [
        (r"model\.1\.sub\.(\d+)\.RDB(\d)\.conv(\d)\.0", r"body.\1.rdb\2.conv\3" if new else r"RRDB_trunk.\1.RDB\2.conv\3"),
        (rf"model\.1\.sub\.{blocks}", "conv_body" if new else "trunk_conv"),
        (r"model\.0", "conv_first"),
        (rf"model\.{3 * doublings + 2}", "conv_hr" if new else "HRconv"),
        (rf"model\.{3 * doublings + 4}", "conv_last"),
    ]
    rules += [(rf"model\.{3 * n}", f"conv_up{n}" if new else f"upconv{n}") for n in range(1, doublings + 1)]
    for spec in specs:
        for pattern, replacement in rules:
            spec.name = re.sub(rf"^{pattern}(?=\.(weight|bias)$)", replacement, spec.name)


def cases() -> Iterator[tuple[str, list[Spec]]]:
    for style, doublings, unshuffle in [
        *(("old", n, 1) for n in range(4)),
        *((style, 2, n) for style in ("old", "new") for n in (2, 4)),
        *(("new", n, 1) for n in range(4)),
        ("bsrgan", 1, 1),
        ("bsrgan", 2, 1),
    ]:
        blocks = 2 if doublings == 1 else 1
        factor = 2**doublings
        specs = specs_of(ESRGAN(in_nc=3 * unshuffle**2, num_filters=8, num_blocks=blocks, scale=factor))
        if style != "old":
            rename_esrgan(specs, style, blocks, doublings)
        yield f"esrgan_{style}{'_unshuffle' if unshuffle > 1 else ''}_x{factor // unshuffle}", specs
    for scale, width in [(1, 24), (2, 16), (3, 8), (4, 12), (8, 8)]:
        yield f"compact_x{scale}", specs_of(Compact(num_feat=width, num_conv=2, upscale=scale))
    for scale, width, norm in [(1, 12, True), (2, 48, True), (2, 16, False), (3, 8, False), (4, 20, True)]:
        network = SPAN(num_in_ch=3, num_out_ch=3, feature_channels=width, upscale=scale, norm=norm)
        specs = specs_of(network)
        for spec in specs:
            if norm and spec.name in ("conv_1.sk.weight", "conv_1.conv.0.weight"):
                spec.gain /= 128  # Shrink as training would: activations in the hundreds make the gates chaotic.
        yield f"span{'' if norm else '_no_norm'}_x{scale}", specs


def load(specs: list[Spec]) -> spandrel.ImageModelDescriptor:
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder) / "weights.pth"
        torch.save({spec.name: values(index, spec) for index, spec in enumerate(specs)}, file)
        return spandrel.ModelLoader().load_from_file(file).eval()


def write(name: str, specs: list[Spec]) -> None:
    torch.manual_seed(0)
    model = load(specs)
    sizes = [(5, 7)] if model.scale > 2 else [(5, 7), (8, 4), (69, 2)]
    inputs = [torch.rand(1, 3, *size) for size in sizes]

    # spandrel clamps its output: the last layer is scaled so that little of it is lost.
    weight, bias = specs[-2:]
    bias.gain = 0.05
    bias.offset = 0 if name.startswith("compact") else 0.5
    model = load(specs)
    base = torch.nn.functional.interpolate(inputs[0], scale_factor=model.scale) if bias.offset == 0 else 0.5
    padded = torch.nn.functional.pad(inputs[0], (0, 1, 0, 3), "reflect") if "unshuffle" in name else inputs[0]
    weight.gain *= 0.15 / float((model.model(padded) - base).square().mean().sqrt())
    for spec in specs:
        spec.gain = float(f"{spec.gain:.2g}")

    model = load(specs)
    tensors: dict[str, torch.Tensor] = {}
    for index, image in enumerate(inputs):
        output = model(image)
        assert ((output > 0) & (output < 1)).float().mean() > 0.7, name
        tensors |= {f"input.{index}": image[0], f"output.{index}": output[0].contiguous()}
    listing = json.dumps([astuple(spec) for spec in specs], separators=(",", ":"))
    save_file(tensors, Path(__file__).parent / f"{name}.safetensors", {"tensors": listing})


if __name__ == "__main__":
    with torch.no_grad():
        for case in cases():
            write(*case)
