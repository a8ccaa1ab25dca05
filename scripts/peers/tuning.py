"""Settings that make PyTorch faster on a CPU. Those that help only on some CPUs are chosen by a short trial."""
import argparse
import contextlib
import functools
from collections.abc import Callable, Iterator
from typing import Any
from unittest import mock

import torch
from torch import Tensor
from torch.nn import functional

from peers.timing import time_peer

FP32_TOLERANCE = 1e-5  # of a matmul's relative error, which is about 5e-7 in fp32, and 2e-3 in bf16


def least_seconds(run: Callable[[], object]) -> float:
    return min(time_peer(run) for _ in range(5))


def choose_fp32_matmul() -> None:
    """Sends fp32 matmuls to oneDNN instead of MKL, if oneDNN is faster on this CPU and still computes in fp32.

    The only setting that does so also permits bf16 inside the matmuls, which oneDNN uses on CPUs with AMX.
    Setting it through torch.backends.mkldnn would break torch.compile, which calls get_float32_matmul_precision.
    """
    inputs, weight = torch.randn(1024, 1536), torch.randn(1536, 1536)
    multiply = functools.partial(functional.linear, inputs, weight)
    torch.set_float32_matmul_precision("highest")
    expected, mkl_seconds = multiply(), least_seconds(multiply)
    torch.set_float32_matmul_precision("medium")
    error = (multiply() - expected).norm() / expected.norm()
    if not (error <= FP32_TOLERANCE and least_seconds(multiply) < mkl_seconds):
        torch.set_float32_matmul_precision("highest")


def torch_dtype(options: argparse.Namespace) -> torch.dtype:
    """Returns the dtype of --precision. Also sets torch's thread count, its library for fp32 matmuls, and its seed."""
    torch.set_num_threads(options.threads)
    if options.device == "cpu":
        choose_fp32_matmul()
    torch.manual_seed(0)
    return {"fp32": torch.float32, "bf16": torch.bfloat16, "fp16": torch.float16}[options.precision]


def uses_onednn() -> bool:
    return torch.get_float32_matmul_precision() == "medium"


def attention_is_faster_in_fp32(dtype: torch.dtype) -> bool:
    """Returns whether attention takes less time in fp32 than in `dtype`. Call `choose_fp32_matmul` first."""
    def seconds(in_fp32: bool) -> float:
        with fp32_attention(in_fp32):
            return least_seconds(lambda: functional.scaled_dot_product_attention(heads, heads, heads))

    heads = torch.randn(1, 2, 2048, 128, dtype=dtype)
    return dtype != torch.float32 and seconds(True) < seconds(False)


@contextlib.contextmanager
def fp32_attention(enabled: bool) -> Iterator[None]:
    """Makes scaled_dot_product_attention compute in fp32, and return the type of its inputs."""
    attend = functional.scaled_dot_product_attention

    def in_fp32(query: Tensor, key: Tensor, value: Tensor, **settings: Any) -> Tensor:
        return attend(query.float(), key.float(), value.float(), **settings).to(query.dtype)

    with mock.patch.object(functional, "scaled_dot_product_attention", in_fp32 if enabled else attend):
        yield
