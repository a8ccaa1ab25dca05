"""Self-attention with a sparse pattern for each head."""

from collections.abc import Sequence

import torch
from torch import Tensor

from ._library import call, check_tensors


def attention(q: Tensor, k: Tensor, v: Tensor, *, grid: Sequence[int], patterns: str | Sequence[str]) -> Tensor:
    """Computes softmax(q k^T / sqrt(dim)) v over the keys that each head's pattern selects.

    It is differentiable once, and follows autocast as `scaled_dot_product_attention` does.

    Args:
        q: Queries `[batch, tokens, heads, dim]`, with the tokens in (frame, row, column) order.
        k: Keys, with the shape, dtype and device of `q`.
        v: Values, with the shape, dtype and device of `q`.
        grid: `(frames, rows, columns)`, whose product is the number of tokens.
        patterns: One pattern for all heads, or one per head: `"global"`, `"intra"`, `"window:3x5x5"`, or an
            expression such as `"dy == 0 and dx == 0"` (docs/attention-patterns.md).

    Returns:
        A contiguous tensor with the shape, dtype and device of `q`.
    """
    check_tensors(q=q, k=k, v=v)
    entries = [patterns] if isinstance(patterns, str) else patterns
    operator, arguments = torch.ops.oasis.attention.default, (q, k, v, grid, entries)
    out: Tensor = operator(*arguments) if torch.compiler.is_compiling() else call(operator, *arguments)
    return out
