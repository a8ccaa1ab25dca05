"""The settings that scripts/compare gives to its PyTorch peers. The trials get made-up times."""

import importlib
import sys
from collections.abc import Callable, Iterator
from unittest import mock

import pytest
import torch
from torch import Tensor
from torch.nn import functional

from support import ROOT

sys.path.append(str(ROOT / "scripts"))
tuning = importlib.import_module("peers.tuning")
wan = importlib.import_module("peers.wan")


@pytest.fixture(autouse=True)
def _restore_matmul_precision() -> Iterator[None]:
    before = torch.get_float32_matmul_precision()
    yield
    torch.set_float32_matmul_precision(before)


@pytest.mark.parametrize(
    ("onednn_seconds", "onednn_type", "chosen"),
    [(1, torch.float32, True), (3, torch.float32, False), (1, torch.bfloat16, False)],
)
def test_onednn_is_chosen_only_if_it_is_faster_and_accurate(
    onednn_seconds: int, onednn_type: torch.dtype, chosen: bool
) -> None:
    def linear(inputs: Tensor, weight: Tensor) -> Tensor:
        return (inputs * weight[0]).to(onednn_type if tuning.uses_onednn() else torch.float32)

    with (
        mock.patch.object(functional, "linear", linear),
        mock.patch.object(tuning, "time_peer", side_effect=lambda _: onednn_seconds if tuning.uses_onednn() else 2),
    ):
        tuning.choose_fp32_matmul()
    assert torch.get_float32_matmul_precision() == ("medium" if chosen else "highest")


@pytest.mark.parametrize("faster", [torch.float32, torch.bfloat16])
def test_the_dit_attends_in_the_faster_type(faster: torch.dtype) -> None:
    types = []

    def attend(query: Tensor, *_: Tensor, **_settings: object) -> Tensor:
        types.append(query.dtype)
        return query

    def seconds(run: Callable[[], object]) -> int:
        run()
        return 1 if types[-1] == faster else 2

    small = wan.diffusers.WanTransformer3DModel(num_attention_heads=1, num_layers=1, ffn_dim=8)
    with (
        mock.patch.object(functional, "scaled_dot_product_attention", attend),
        mock.patch.object(tuning, "time_peer", seconds),
        mock.patch.object(wan, "build", return_value=small.bfloat16()),
    ):
        name, dit = wan.tuned_dit(1, torch.bfloat16)
        types.clear()
        assert dit(wan.random_latent((1, 2, 2), torch.bfloat16)).dtype == torch.bfloat16
        assert functional.scaled_dot_product_attention is attend
    assert types == [faster, faster]  # self-attention and cross-attention
    assert ("attention in fp32" in name) == (faster == torch.float32)


def test_a_peer_has_no_temporary_fp32_weights() -> None:
    types = set()
    with torch.nn.modules.module.register_module_parameter_registration_hook(
        lambda _module, _name, parameter: types.add(parameter.dtype)
    ):
        wan.build(wan.diffusers.WanTransformer3DModel, torch.bfloat16, num_attention_heads=1, num_layers=1, ffn_dim=8)
    assert types == {torch.bfloat16}
    assert torch.get_default_dtype() == torch.float32


@torch.no_grad()
def test_the_tuned_decoder_is_one_graph_and_gives_the_frames_of_diffusers() -> None:
    vae = wan.build(wan.diffusers.AutoencoderKLWan, torch.float64, base_dim=8, num_res_blocks=0)
    latent = wan.random_latent((3, 1, 2), torch.float64)
    expected = vae.decode(latent).sample
    importlib.import_module("peers.tuned_diffusers").tune(None, vae, None, "cpu")
    vae.decoder.compile(backend="eager", fullgraph=True, dynamic=False)
    torch.testing.assert_close(vae.decode(latent).sample, expected, atol=1e-4, rtol=0)
