"""Attention patterns against compiled FlexAttention, which needs a C++ compiler."""
import argparse
import functools
import itertools
import math

import torch
from torch.nn.attention.flex_attention import BlockMask, flex_attention

from peers.timing import Grid, compare_sides, describe_grid, time_oasis
from peers.tuning import torch_dtype

HEAD_DIM = 128
WINDOW_HEADS = 2
WINDOW_REACH = (1, 2, 2)  # the paper's 3x5x5 window
BLOCK_SIZES = (8, 16, 32, 64, 128)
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


@torch.no_grad()
def compare_attention(options: argparse.Namespace) -> None:
    name, grid, dtype = options.name, options.grid or (9, 45, 80), torch_dtype(options)
    count = math.prod(grid)
    q, k, v = (torch.randn(1, WINDOW_HEADS, count, HEAD_DIM, dtype=dtype) for _ in range(3))
    block_mask = dilated_block_mask if name == "dilated" else window_block_mask
    attend, peers = torch.compile(flex_attention, dynamic=False), {}
    torch.compiler.reset()  # earlier comparisons would count towards the limit of recompilations
    for block in [options.block] if options.block else BLOCK_SIZES:
        mask = block_mask(grid, block)
        run = functools.partial(attend, q, k, v, block_mask=mask)
        some = torch.randint(count, (64,))
        seen = mask.mask_mod(None, None, some[:, None], torch.arange(count))
        expected = torch.nn.functional.scaled_dot_product_attention(q[:, :, some], k, v, seen)
        torch.testing.assert_close(run()[:, :, some], expected, atol=1e-4 if dtype == torch.float32 else 5e-2, rtol=0)
        peers[f"FlexAttention of torch {torch.__version__}, blocks of {block},"] = run

    arguments: list[object] = ["attention", "--grid", *grid, "--heads", WINDOW_HEADS, "--head-dim", HEAD_DIM]
    arguments += ["--repeat", 1, "--dense-seconds", 0.01]
    if name in EXPRESSIONS:
        arguments += ["--define", f"{name}={EXPRESSIONS[name]}"]
    compare_sides(describe_grid(grid), lambda: time_oasis(options, arguments, "kinds", name), peers)
