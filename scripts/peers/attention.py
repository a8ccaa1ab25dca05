"""Attention patterns against compiled FlexAttention, which needs a C++ compiler."""
import argparse
import functools
import itertools
import math
import sys
from collections.abc import Callable, Iterator
from typing import Any

import torch
from torch.nn.attention.flex_attention import BlockMask, flex_attention

from peers.alone import limit_vram, timed_row, write_report
from peers.timing import Grid, compare_sides, describe_grid, time_oasis
from peers.tuning import torch_dtype

HEAD_DIM = 128
WINDOW_HEADS = 2
WINDOW_REACH = (1, 2, 2)  # the paper's 3x5x5 window
PAPER_GRID = (9, 45, 80)
BLOCK_SIZES, GPU_BLOCK_SIZES = (8, 16, 32, 64, 128), (32, 64, 128)
EXPRESSIONS = {
    "masked": "abs(dt) <= {} and abs(dy) <= {} and abs(dx) <= {}".format(*WINDOW_REACH),
    "dilated": "dy % 4 == 0 and dx % 4 == 0",
}


def window_block_mask(grid: Grid, block: int) -> BlockMask:
    """What `create_block_mask` returns, without evaluating the mask for all pairs of tokens."""
    _, rows, columns = grid

    def position(token: torch.Tensor) -> tuple[torch.Tensor, ...]:
        return token // (rows * columns), token // columns % rows, token % columns

    def in_window(_batch: object, _head: object, query: torch.Tensor, key: torch.Tensor) -> torch.Tensor:
        near = [(a - b).abs() <= reach for a, b, reach in zip(position(query), position(key), WINDOW_REACH)]
        return near[0] & near[1] & near[2]

    count = math.prod(grid)
    blocks = math.ceil(count / block)
    queries = torch.arange(count)
    used = torch.zeros(1, 1, blocks, blocks, dtype=torch.int32)
    for frame, row, column in itertools.product(*(range(-reach, reach + 1) for reach in WINDOW_REACH)):
        keys = (queries + (frame * rows + row) * columns + column).clamp(0, count - 1)
        seen = in_window(None, None, queries, keys)
        used[0, 0, queries[seen] // block, keys[seen] // block] = 1
    order = used.argsort(dim=-1, descending=True, stable=True)
    return BlockMask.from_kv_blocks(
        used.sum(-1).int(), order.int(), BLOCK_SIZE=block, mask_mod=in_window, seq_lengths=(count, count)
    )


def dilated_block_mask(grid: Grid, block: int) -> BlockMask:
    """Returns a block mask that pairs blocks which hold tokens with the same row and column modulo 4."""
    _, rows, columns = grid

    def in_lattice(_batch: object, _head: object, query: torch.Tensor, key: torch.Tensor) -> torch.Tensor:
        return (query // columns % rows % 4 == key // columns % rows % 4) & (query % columns % 4 == key % columns % 4)

    tokens = torch.arange(math.prod(grid))
    phases = torch.zeros(math.ceil(len(tokens) / block), 16)
    phases[tokens // block, tokens // columns % rows % 4 * 4 + tokens % columns % 4] = 1
    used = (phases @ phases.T > 0).int()[None, None]
    order = used.argsort(dim=-1, descending=True, stable=True)
    return BlockMask.from_kv_blocks(
        used.sum(-1).int(), order.int(), BLOCK_SIZE=block, mask_mod=in_lattice, seq_lengths=(len(tokens), len(tokens))
    )


def compiled_flex(mask: BlockMask) -> Callable[..., torch.Tensor]:
    """Returns a function of the queries, keys and values. On a GPU, Inductor tries all its kernels that suit the block size."""
    on_gpu, block = mask.kv_indices.is_cuda, mask.BLOCK_SIZE[0]
    attend = torch.compile(flex_attention, dynamic=False, mode="max-autotune-no-cudagraphs" if on_gpu else None)
    # Its forward kernels have blocks of 64 or more, unless they are given another size.
    sizes = {"fwd_BLOCK_M": block, "fwd_BLOCK_N": block} if on_gpu and block < 64 else None
    return functools.partial(attend, block_mask=mask, kernel_options=sizes)


@torch.no_grad()
def checked_flex(mask: BlockMask, q: torch.Tensor, k: torch.Tensor, v: torch.Tensor) -> Callable[..., torch.Tensor]:
    """Also compares some queries with dense attention under the same mask."""
    attend, tokens = compiled_flex(mask), torch.arange(q.size(2), device=q.device)
    some = torch.randint(len(tokens), (64,), device=q.device)
    expected = torch.nn.functional.scaled_dot_product_attention(q[:, :, some], k, v, mask.mask_mod(None, None, some[:, None], tokens))
    torch.testing.assert_close(attend(q, k, v)[:, :, some], expected, atol=1e-4 if q.dtype == torch.float32 else 5e-2, rtol=0)
    return attend


@torch.no_grad()
def compare_attention(options: argparse.Namespace) -> None:
    name, grid, dtype = options.name, options.grid or PAPER_GRID, torch_dtype(options)
    q, k, v = (torch.randn(1, WINDOW_HEADS, math.prod(grid), HEAD_DIM, dtype=dtype) for _ in range(3))
    block_mask = dilated_block_mask if name == "dilated" else window_block_mask
    torch.compiler.reset()  # earlier comparisons would count towards the limit of recompilations
    peers = {f"FlexAttention of torch {torch.__version__}, blocks of {block},":
             functools.partial(checked_flex(block_mask(grid, block), q, k, v), q, k, v)
             for block in ([options.block] if options.block else BLOCK_SIZES)}

    arguments: list[object] = ["attention", "--grid", *grid, "--heads", WINDOW_HEADS, "--head-dim", HEAD_DIM]
    arguments += ["--repeat", 1, "--dense-seconds", 0.01]
    if name in EXPRESSIONS:
        arguments += ["--define", f"{name}={EXPRESSIONS[name]}"]
    compare_sides(describe_grid(grid), lambda: time_oasis(options, arguments, "kinds", name), peers)


def time_block_size(mask: BlockMask, inputs: list[torch.Tensor], device: str) -> Iterator[dict[str, Any]]:
    attend = checked_flex(mask, *inputs)
    yield timed_row("forward", torch.no_grad()(lambda: attend(*inputs)), device)
    if device != "cpu":  # where FlexAttention has no backward pass
        leaves, gradient = [x.detach().requires_grad_() for x in inputs], torch.randn_like(inputs[0])
        yield timed_row("with backward", lambda: torch.autograd.grad(attend(*leaves), leaves, gradient), device)


def time_flex(options: argparse.Namespace) -> None:
    """Times the window on all 12 heads of a layer, as oasis-bench attention does, and keeps each pass's best block size."""
    grid, dtype, device = options.grid or PAPER_GRID, torch_dtype(options), options.device
    limit_vram(options)
    inputs = [torch.randn(1, 12, math.prod(grid), HEAD_DIM, dtype=dtype, device=device) for _ in range(3)]
    rows = []
    for block in [options.block] if options.block else BLOCK_SIZES if device == "cpu" else GPU_BLOCK_SIZES:
        with torch.device(device):
            mask = window_block_mask(grid, block)
        try:
            for row in time_block_size(mask, inputs, device):
                rows.append(row | {"block": block})
        except torch._dynamo.exc.TorchDynamoException as error:  # Not every GPU has a kernel for every block size.
            print(f"warning: blocks of {block} do not compile: {str(error).splitlines()[0]}", file=sys.stderr)
    best = {row["name"]: row for row in sorted(rows, key=lambda row: -row["median_seconds"])}
    if not best:
        sys.exit("error: FlexAttention compiles for no block size")
    settings = "; ".join(f"{name}: blocks of {row['block']}" for name, row in best.items())
    write_report(options, f"FlexAttention of torch {torch.__version__}; {settings}", kinds=list(best.values()),
                 seconds_by_block={f"{row['name']}, {row['block']}": row["median_seconds"] for row in rows})
