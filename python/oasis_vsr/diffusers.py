"""Runs the result of `oasis-convert export --to diffusers` with diffusers' `WanTransformer3DModel`."""

import os
import re
import sys
from collections.abc import Sequence
from typing import Any

import torch
from torch import Tensor, nn

from ._attention import attention
from ._library import StrPath, call, check_tensors, tied_to

Rotary = tuple[Tensor, Tensor, tuple[int, int, int]]


class RoutedAttnProcessor:
    """The self-attention of diffusers' `WanAttnProcessor`, with a pattern for each head."""

    def __init__(self, patterns: Sequence[str]) -> None:
        self.patterns = list(patterns)

    def __call__(
        self,
        attn: Any,
        hidden_states: Tensor,
        encoder_hidden_states: None,
        attention_mask: None,
        rotary_emb: Rotary,
    ) -> Tensor:
        """Computes the attention. `rotary_emb` also carries the token grid, which a hook of `apply_head_map` adds."""
        cos, sin, grid = rotary_emb

        def rotate(x: Tensor) -> Tensor:
            real, imaginary = x.unflatten(-1, (-1, 2)).unbind(-1)  # type: ignore[no-untyped-call]
            c, s = cos[..., 0::2], sin[..., 1::2]
            return torch.stack([real * c - imaginary * s, real * s + imaginary * c], -1).flatten(-2).type_as(x)

        if attn.fused_projections:
            q, k, v = attn.to_qkv(hidden_states).chunk(3, -1)
        else:
            q, k, v = attn.to_q(hidden_states), attn.to_k(hidden_states), attn.to_v(hidden_states)
        q, k, v = (x.unflatten(2, (attn.heads, -1)) for x in (attn.norm_q(q), attn.norm_k(k), v))
        out = attention(rotate(q), rotate(k), v, grid=grid, patterns=self.patterns)
        result: Tensor = attn.to_out[1](attn.to_out[0](out.flatten(2)))
        return result


def _add_grid(rope: Any, inputs: tuple[Tensor], rotary: tuple[Tensor, ...]) -> Rotary:
    """Appends the token grid to the rotary embedding, so that gradient checkpointing recomputes with the same grid."""
    frames, rows, columns = (size // patch for size, patch in zip(inputs[0].shape[2:], rope.patch_size, strict=True))
    return rotary[0], rotary[1], (frames, rows, columns)


def _check_diffusers() -> None:
    """Requires diffusers 0.35 or newer: older ones return the rotary embedding as one complex tensor."""
    version = getattr(sys.modules.get("diffusers"), "__version__", "")  # the module is already imported
    found = re.match(r"(\d+)\.(\d+)", version)
    if found and (int(found[1]), int(found[2])) < (0, 35):
        raise ImportError(
            f"apply_head_map needs diffusers 0.35 or newer, but found {version}: run pip install 'diffusers>=0.35'"
        )


def apply_head_map(transformer: nn.Module, path: StrPath) -> None:
    """Gives a `WanTransformer3DModel` the routed attention that its weights were trained with.

    `save_pretrained` does not store it, so call this after every `from_pretrained`.
    Needs diffusers 0.35 or newer.

    Args:
        transformer: Changed in place. It stays trainable.
        path: An exported folder, a model folder, or a `head_map.yaml`.
    """
    model: Any = transformer
    if not (hasattr(model, "rope") and hasattr(model, "blocks")):
        raise TypeError(f"transformer must be a WanTransformer3DModel, not {type(transformer).__name__}")
    _check_diffusers()
    layers = torch.ops.oasis.head_patterns(os.fspath(path), len(model.blocks), model.config.num_attention_heads)
    for block, patterns in zip(model.blocks, layers, strict=True):
        block.attn1.set_processor(RoutedAttnProcessor(patterns))
    model.rope.register_forward_hook(_add_grid)


class Parts:
    """The frozen parts of an exported model, without the transformer. Shapes and ranges are as in `oasis_vsr.Network`.

    Attributes:
        prompt: The transformer's `encoder_hidden_states`, `[1, tokens, dim]`.
        timestep: The transformer's `timestep`, `[1]`.
        sigma: The restored latent is `latent - sigma * transformer(latent, timestep, prompt).sample`.
    """

    prompt: Tensor
    timestep: Tensor
    sigma: float

    def __init__(
        self, path: StrPath, *, device: torch.device | str = "cpu", dtype: torch.dtype = torch.float32
    ) -> None:
        """Reads the exported folder `path`, for a transformer with this device and dtype."""
        self._native = torch.classes.oasis.ExportedParts(os.fspath(path), torch.device(device), dtype)
        self.prompt, timestep, self.sigma = self._native.conditioning()
        self.timestep = torch.tensor([timestep], device=device)

    def project(self, lq: Tensor) -> Tensor:
        """The latent of low-quality frames `[batch, 3, 4n+1, h, w]` in [-1, 1], in the transformer's dtype."""
        check_tensors(lq=lq)
        latent: Tensor = call(self._native.project, lq)
        return latent.to(self.prompt.dtype)

    def decode(self, latent: Tensor, lq: Tensor) -> Tensor:
        """The frames `[batch, 3, 4n+1, 4h, 4w]` of a restored latent. Gradients reach `latent`."""
        check_tensors(latent=latent, lq=lq)
        return tied_to(self._native, call(self._native.decode, latent, lq))
