"""The TAEHV decoder of Wan2.1 (taew2_1) against the same layers in PyTorch, with random weights."""
import argparse
import functools
from collections.abc import Callable

import torch

from peers.timing import compare_sides, time_oasis, torch_dtype

WIDTHS = (256, 128, 64, 64)
TIME_UPSCALE = (1, 2, 2)
BLOCKS = 3


class Decoder:
    """Decodes latents [T, 16, h, w] to frames [4T - 3, 3, 8h, 8w], in TAEHV's order of operations."""

    def __init__(self, dtype: torch.dtype, layout: torch.memory_format) -> None:
        def conv(inputs: int, outputs: int, side: int = 3, *, bias: bool = True) -> torch.nn.Module:
            return torch.nn.Conv2d(inputs, outputs, side, padding=side // 2, bias=bias, dtype=dtype).to(memory_format=layout)

        def block(width: int) -> torch.nn.Module:
            relu = torch.nn.ReLU(inplace=True)
            return torch.nn.Sequential(conv(2 * width, width), relu, conv(width, width), relu, conv(width, width))

        self.layout = layout
        self.first, self.last = conv(16, WIDTHS[0]), conv(WIDTHS[-1], 3)
        self.blocks = [[block(width) for _ in range(BLOCKS)] for width in WIDTHS[:-1]]
        self.grow = [conv(width, times * width, 1, bias=False) for width, times in zip(WIDTHS, TIME_UPSCALE)]
        self.narrow = [conv(width, narrower, bias=False) for width, narrower in zip(WIDTHS, WIDTHS[1:])]

    def __call__(self, latents: torch.Tensor, *, frame_by_frame: bool) -> torch.Tensor:
        memory: dict[torch.nn.Module, torch.Tensor] = {}

        def parts(x: torch.Tensor) -> list[torch.Tensor]:
            return [part.contiguous(memory_format=self.layout) for part in x.split(1 if frame_by_frame else len(x))]

        def from_level(level: int, x: torch.Tensor) -> torch.Tensor:
            if level == len(self.blocks):
                return self.last(x.relu_())
            for block in self.blocks[level]:
                before = memory[block] if block in memory else torch.zeros_like(x[:1])
                if len(x) > 1:
                    before = torch.cat([before, x[:-1]])
                memory[block] = x[-1:]
                x = block(torch.cat([x, before], 1)).add_(x).relu_()
            x = self.grow[level](torch.nn.functional.interpolate(x, scale_factor=2))
            frames = parts(x.reshape(-1, WIDTHS[level], *x.shape[2:]))
            return torch.cat([from_level(level + 1, self.narrow[level](frame)) for frame in frames])

        return torch.cat([from_level(0, self.first(torch.tanh(part / 3) * 3).relu_()) for part in parts(latents)])[3:]


@torch.no_grad()
def compare_taehv(options: argparse.Namespace) -> None:
    (frames, rows, columns), dtype = options.grid or (5, 16, 16), torch_dtype(options)
    latents = torch.randn(frames, 16, 2 * rows, 2 * columns, dtype=dtype)
    peers: dict[str, Callable[[], object]] = {
        f"PyTorch {torch.__version__}, {layout_name}, {order},": functools.partial(Decoder(dtype, layout), latents, frame_by_frame=each)
        for layout_name, layout in (("contiguous", torch.contiguous_format), ("channels last", torch.channels_last))
        for order, each in (("all frames at once", False), ("frame by frame", True))
    }
    arguments: list[object] = ["model", "--model", "nano", "--random", "--decoder", f"{{kind: taehv, widths: {list(WIDTHS)}}}"]
    arguments += ["--frames", 4 * frames - 3, "--height", 4 * rows, "--width", 4 * columns, "--repeat", 1]
    compare_sides(f"TAEHV, {4 * frames - 3} frames of {16 * columns}x{16 * rows}",
                  lambda: time_oasis(options, arguments, "stages", "decode"), peers)
