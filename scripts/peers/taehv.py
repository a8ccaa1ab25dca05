"""The TAEHV decoder of Wan2.1 (taew2_1) against the same layers in PyTorch, with random weights."""
import argparse
import functools
from collections.abc import Callable

import torch

from peers.timing import compare_sides, time_oasis
from peers.tuning import torch_dtype

WIDTHS = (256, 128, 64, 64)
TIME_UPSCALE = (1, 2, 2)
BLOCKS = 3


def apply_block(block: torch.nn.Module, x: torch.Tensor, before: torch.Tensor) -> torch.Tensor:
    return block(torch.cat([x, before], 1)).add_(x).relu_()


class Decoder:
    """Decodes latents [T, 16, h, w] to frames [4T - 3, 3, 8h, 8w], one frame at a time, which is fastest on a CPU."""

    def __init__(self, dtype: torch.dtype, layout: torch.memory_format) -> None:
        def conv(inputs: int, outputs: int, side: int = 3, *, bias: bool = True) -> torch.nn.Module:
            return torch.nn.Conv2d(inputs, outputs, side, padding=side // 2, bias=bias, dtype=dtype).to(memory_format=layout)

        def block(width: int) -> torch.nn.Module:
            relu = torch.nn.ReLU(inplace=True)
            return torch.nn.Sequential(conv(2 * width, width), relu, conv(width, width), relu, conv(width, width))

        self.layout = layout
        self.apply_block: Callable[..., torch.Tensor] = apply_block  # which a caller may compile
        self.first, self.last = conv(16, WIDTHS[0]), conv(WIDTHS[-1], 3)
        self.blocks = [[block(width) for _ in range(BLOCKS)] for width in WIDTHS[:-1]]
        self.grow = [conv(width, times * width, 1, bias=False) for width, times in zip(WIDTHS, TIME_UPSCALE)]
        self.narrow = [conv(width, narrower, bias=False) for width, narrower in zip(WIDTHS, WIDTHS[1:])]

    def state_dict(self) -> dict[str, torch.Tensor]:
        """Returns the weights under TAEHV's names, which also count the layers without weights."""
        layers = {"1": self.first, "22": self.last}
        for level, blocks in enumerate(self.blocks):
            start = 3 + level * (BLOCKS + 3)
            layers |= {f"{start + index}.conv": block for index, block in enumerate(blocks)}
            layers |= {f"{start + BLOCKS + 1}.conv": self.grow[level], f"{start + BLOCKS + 2}": self.narrow[level]}
        return {f"decoder.{place}.{name}": weight for place, layer in layers.items() for name, weight in layer.state_dict().items()}

    def __call__(self, latents: torch.Tensor) -> torch.Tensor:
        memory: dict[torch.nn.Module, torch.Tensor] = {}
        frames = []

        def from_level(level: int, x: torch.Tensor) -> None:
            if level == len(self.blocks):
                frames.append(self.last(x.relu_()))
                return
            for block in self.blocks[level]:
                before = memory[block] if block in memory else torch.zeros_like(x)
                memory[block] = x
                x = self.apply_block(block, x, before)
            # TAEHV upsamples before its 1x1 convolution. This order gives the same frames, and is faster.
            for frame in self.grow[level](x).split(WIDTHS[level], 1):
                doubled = torch.nn.functional.interpolate(frame.contiguous(memory_format=self.layout), scale_factor=2)
                from_level(level + 1, self.narrow[level](doubled))

        for latent in latents.split(1):
            from_level(0, self.first(torch.tanh(latent.contiguous(memory_format=self.layout) / 3) * 3).relu_())
        return torch.cat(frames[3:])


@torch.no_grad()
def compare_taehv(options: argparse.Namespace) -> None:
    (frames, rows, columns), dtype = options.grid or (5, 16, 16), torch_dtype(options)
    latents = torch.randn(frames, 16, 2 * rows, 2 * columns, dtype=dtype)
    peers: dict[str, Callable[[], object]] = {
        f"PyTorch {torch.__version__}, {name},": functools.partial(Decoder(dtype, layout), latents)
        for name, layout in (("contiguous", torch.contiguous_format), ("channels last", torch.channels_last))
    }
    arguments: list[object] = ["model", "--model", "nano", "--random", "--decoder", f"{{kind: taehv, widths: {list(WIDTHS)}}}"]
    arguments += ["--frames", 4 * frames - 3, "--height", 4 * rows, "--width", 4 * columns, "--repeat", 1]
    compare_sides(f"TAEHV, {4 * frames - 3} frames of {16 * columns}x{16 * rows}",
                  lambda: time_oasis(options, arguments, "stages", "decode"), peers)
