"""ov.attention against masked SDPA, and under PyTorch's transformations."""

from typing import Any

import pytest
import torch
from torch import Tensor
from torch.nn.functional import scaled_dot_product_attention
from torch.testing import assert_close

import oasis_vsr as ov

GRID = (3, 4, 5)
PATTERNS = ["global", "intra", "window:3x3x3", "dy == 0 and dx == 0", "rows=abs(dy) <= 1"]


def operands(grid: tuple[int, int, int] = GRID, dim: int = 8, **options: Any) -> list[Tensor]:
    shape = (2, grid[0] * grid[1] * grid[2], len(PATTERNS), dim)
    return [torch.randn(shape, **options).requires_grad_() for _ in range(3)]


def routed(q: Tensor, k: Tensor, v: Tensor, *, grid: tuple[int, int, int] = GRID) -> Tensor:
    return ov.attention(q, k, v, grid=grid, patterns=PATTERNS)


def masked(q: Tensor, k: Tensor, v: Tensor, *, grid: tuple[int, int, int] = GRID) -> Tensor:
    places = torch.cartesian_prod(*map(torch.arange, grid))
    dt, dy, dx = (places[:, None] - places[None]).abs().unbind(-1)
    masks = torch.stack([dt >= 0, dt == 0, (dt <= 1) & (dy <= 1) & (dx <= 1), (dy == 0) & (dx == 0), dy <= 1])
    return scaled_dot_product_attention(q.transpose(1, 2), k.transpose(1, 2), v.transpose(1, 2), masks).transpose(1, 2)


def with_gradients(out: Tensor, inputs: list[Tensor]) -> list[Tensor]:
    weights = torch.linspace(-1, 1, out.numel()).view(out.shape).sin().to(out)
    return [out, *torch.autograd.grad(out, inputs, weights)]


def test_values_and_gradients_are_those_of_masked_sdpa() -> None:
    qkv = operands()
    assert_close(with_gradients(routed(*qkv), qkv), with_gradients(masked(*qkv), qkv))


@pytest.mark.parametrize("head", range(len(PATTERNS)))
def test_one_pattern_serves_all_heads_with_any_strides(head: int) -> None:
    q, k, v = (x.detach().transpose(1, 3).contiguous().transpose(1, 3) for x in operands())
    with torch.inference_mode():
        out = ov.attention(q, k, v, grid=GRID, patterns=PATTERNS[head])
    assert out.is_contiguous()
    assert_close(out[:, :, head], masked(q, k, v)[:, :, head])


def test_autocast_lowers_the_precision_and_gradients_return_in_float32() -> None:
    qkv = operands()
    with torch.autocast("cpu", torch.bfloat16):
        out = routed(*qkv)
    assert_close(out, routed(*(x.bfloat16() for x in qkv)), rtol=0, atol=0)
    assert [x.dtype for x in with_gradients(out, qkv)[1:]] == [torch.float32] * 3


def test_meta_tensors() -> None:
    qkv = operands(device="meta")
    assert [(x.shape, x.is_meta) for x in with_gradients(routed(*qkv), qkv)] == [(qkv[0].shape, True)] * 4


def test_opcheck() -> None:
    qkv = operands()
    torch.library.opcheck(torch.ops.oasis.attention.default, (*qkv, GRID, PATTERNS))
    plain = [x.detach() for x in qkv]
    torch.library.opcheck(torch.ops.oasis.attention_backward.default, (plain[0], *plain, GRID, PATTERNS))


def test_one_compiled_graph_serves_all_grids() -> None:
    @torch.compile(fullgraph=True, dynamic=True, backend="aot_eager")
    def compiled(q: Tensor, k: Tensor, v: Tensor, *, grid: tuple[int, int, int]) -> Tensor:
        return routed(q, k, v, grid=grid)

    for grid, stance in ((3, 4, 7), "default"), ((4, 6, 3), "fail_on_recompile"):
        qkv = operands(grid)
        with torch.compiler.set_stance(stance):
            out = compiled(*qkv, grid=grid)
        assert_close(with_gradients(out, qkv), with_gradients(masked(*qkv, grid=grid), qkv))


@pytest.mark.parametrize("name", ["attention", "attention_backward"])
def test_cuda_graphs_leave_the_operator_out(name: str) -> None:
    from torch._inductor.utils import get_first_incompatible_cudagraph_node  # slow to import

    graph = torch.fx.Graph()
    node = graph.call_function(getattr(torch.ops.oasis, name).default)
    graph.output(node)
    assert get_first_incompatible_cudagraph_node(torch.fx.GraphModule({}, graph)) is node


X = torch.zeros(1, 60, 2, 8)


@pytest.mark.parametrize(
    ("name", "value", "error"),
    [
        ("q", X[0], ValueError),
        ("q", X[:0], ValueError),
        ("q", X.int(), TypeError),
        ("q", X.numpy(), TypeError),
        ("q", X.to_sparse(), TypeError),
        ("k", X[:, :30], ValueError),
        ("k", X.double(), TypeError),
        ("v", X.to("meta"), ValueError),
        ("grid", (3, 4, 6), ValueError),
        ("grid", (-3, -4, 5), ValueError),
        ("grid", (6, 10), ValueError),
        ("patterns", [], ValueError),
        ("patterns", ["global"] * 3, ValueError),
        ("patterns", "nearby", ValueError),
        ("patterns", "window:2x2x2", ValueError),
        ("patterns", "dx <", ValueError),
    ],
)
def test_a_wrong_argument_is_named(name: str, value: object, error: type[Exception]) -> None:
    arguments: dict[str, Any] = {"q": X, "k": X, "v": X, "grid": GRID, "patterns": "global", name: value}
    with pytest.raises(error, match=rf"^{name}\b"):
        ov.attention(**arguments)
