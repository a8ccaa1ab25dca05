"""ov.load as a torch.nn.Module."""

import copy
import gc
import pickle
import shutil
import weakref
from collections.abc import Callable
from pathlib import Path

import pytest
import torch
from torch.testing import assert_close

import oasis_vsr as ov
from support import ROOT, make_clip, restore_release, run

LQ = (make_clip(5, 16, 24) / 127.5 - 1).transpose(0, 1)[None]


def test_an_optimizer_trains_it_and_what_it_saves_is_a_model(tmp_path: Path) -> None:
    source = shutil.copytree(ROOT / "models/oasis-tiny", tmp_path / "source")
    network = ov.load(source)
    shutil.rmtree(source)
    optimizer = torch.optim.AdamW(network.parameters(), lr=1e-5)
    losses = []
    for _ in range(3):
        optimizer.zero_grad()
        loss = network(LQ).square().mean()
        loss.backward()
        optimizer.step()
        losses.append(loss.item())
    assert losses[0] > losses[1] > losses[2]
    for part in (network.projector, network.dit, network.decoder):
        assert any(weight.grad is not None and weight.grad.any() for weight in part.parameters())

    network.save(tmp_path / "saved")
    run("oasis-convert", "verify", tmp_path / "saved")
    assert_close(ov.load(tmp_path / "saved")(LQ), network(LQ), rtol=0, atol=0)
    with pytest.raises(ValueError, match=r"^folder.*already exists"):
        network.save(tmp_path / "saved")


@pytest.mark.parametrize("dtype", [torch.float64, torch.bfloat16])
def test_to_changes_the_precision(dtype: torch.dtype) -> None:
    converted, loaded = ov.load("oasis-tiny").to(dtype), ov.load("oasis-tiny", dtype=dtype)
    loaded.projector.to(dtype)
    assert_close(converted(LQ), loaded(LQ), rtol=0, atol=0)


def test_autocast_lowers_the_precision_of_the_dit() -> None:
    network = ov.load("oasis-tiny")
    latent = network.project(LQ)
    with torch.autocast("cpu", torch.bfloat16):
        mixed = network.restore(latent)
    full = network.restore(latent)
    assert 1e-5 < (mixed - full).norm() / full.norm() < 0.05


def test_a_copy_has_the_weights_but_does_not_share_them() -> None:
    network = ov.load("oasis-tiny")
    original = network(LQ)
    network.load_state_dict({name: 0.9 * value for name, value in network.state_dict().items()})
    changed, twin = network(LQ), copy.deepcopy(network)
    assert not torch.equal(changed, original)
    network.load_state_dict(ov.load("oasis-tiny").state_dict())
    assert_close([network(LQ), twin(LQ)], [original, changed], rtol=0, atol=0)


class Extended(ov.Network):
    def __init__(self, gain: float) -> None:
        super().__init__("oasis-tiny")
        self.gain, self.head = gain, torch.nn.Conv3d(3, 3, 1)
        self.dit.register_buffer("offset", torch.tensor(0.25), persistent=False)
        self.tied = torch.nn.ParameterList([next(self.dit.parameters())])
        self.register_forward_hook(self.shift)

    def shift(self, _: torch.nn.Module, __: object, output: torch.Tensor) -> torch.Tensor:
        return output + self.dit.get_buffer("offset")

    def forward(self, lq: torch.Tensor) -> torch.Tensor:
        frames: torch.Tensor = self.gain * self.head(super().forward(lq))
        return frames


@pytest.mark.parametrize("duplicate", [copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))], ids=["copy", "pickle"])
def test_a_copy_keeps_added_layers_buffers_and_hooks(duplicate: Callable[[Extended], Extended]) -> None:
    network = Extended(0.5)
    expected, twin = network(LQ), duplicate(duplicate(network))
    assert list(twin.state_dict()) == list(network.state_dict())
    assert twin.tied[0] is next(twin.dit.parameters())
    for tensor in (*network.parameters(), *network.buffers()):
        tensor.detach().zero_()
    assert twin(LQ).equal(expected)


def test_the_state_that_0_15_0_pickled_is_restored() -> None:
    network, restored = ov.load("oasis-tiny"), ov.Network.__new__(ov.Network)
    state = {"folder": network.__getstate__()["folder"], "parameters": dict(network.named_parameters())}
    restored.__setstate__(state | {"training": False})
    assert not restored.training
    assert restored(LQ).equal(network(LQ))


def test_a_replaced_parameter_is_refused() -> None:
    network = ov.load("oasis-tiny")
    network.load_state_dict(network.state_dict(), assign=True)
    with pytest.raises(RuntimeError, match="was replaced"):
        network(LQ)


def test_save_refuses_parameters_that_it_would_drop() -> None:
    network = ov.load("oasis-tiny")
    network.dit.branch = torch.nn.Linear(1, 1)
    with pytest.raises(ValueError, match=r"added parameters dit\.branch\.weight, dit\.branch\.bias:"):
        network.save("saved")
    assert not Path("saved").exists()
    network.dit.branch = network.projector  # Another name for saved parameters loses nothing.
    network.save("saved")


@pytest.mark.parametrize("register", ["register_forward_hook", "register_forward_pre_hook"])
def test_hooks_on_submodules_get_one_warning(register: str) -> None:
    network = ov.load("oasis-tiny")
    called: list[torch.nn.Module] = []
    with pytest.warns(UserWarning, match="never fire") as warnings:
        handles = [getattr(module, register)(lambda module, *_: called.append(module)) for module in network.modules()]
    assert [warning.filename for warning in warnings] == [__file__]
    network(LQ)
    assert called == [network]
    for handle in handles:
        handle.remove()


def test_a_vae_decoder_is_frozen_and_its_encoder_is_saved() -> None:
    run("oasis-convert", "init", "--size", "nano", "--vae", "nano")
    network = ov.load("nano")
    assert {name.split(".")[0] for name, x in network.named_parameters() if x.requires_grad} == {"projector", "dit"}
    network.save("saved")
    assert Path("saved/vae_encoder.safetensors").read_bytes() == Path("nano/vae_encoder.safetensors").read_bytes()


def test_the_bundled_base_trains_through_its_frozen_decoder() -> None:
    network = ov.load("wan-mini")
    target = torch.nn.functional.interpolate(LQ, scale_factor=(1, 4, 4))
    optimizer = torch.optim.AdamW(network.parameters(), lr=1e-4)
    losses = []
    for _ in range(5):
        optimizer.zero_grad()
        loss = (network(LQ) - target).square().mean()
        loss.backward()
        optimizer.step()
        losses.append(loss.item())
    assert losses[-1] < 0.9 * losses[0]
    assert {name.split(".")[0] for name, x in network.named_parameters() if x.grad is not None} == {"projector", "dit"}


def test_a_graph_keeps_the_network_that_its_backward_pass_needs() -> None:
    run("oasis-convert", "init", "--size", "nano", "--vae", "nano")
    network = ov.load("nano")
    native, weight = weakref.ref(network._native), network.get_parameter("projector.proj.weight")
    loss = network(LQ).mul_(2).square().mean()
    del network
    gc.collect()
    assert native() is not None
    assert torch.autograd.grad(loss, weight)[0].any()
    del loss
    assert native() is None


def test_a_wrong_argument_is_named() -> None:
    network = ov.load("oasis-tiny")
    for lq in (LQ[0], LQ[:, :, 1:], LQ[..., 1:], LQ.byte(), LQ.to("meta")):
        with pytest.raises((ValueError, TypeError), match=r"^lq\b"):
            network(lq)
    with pytest.raises(ValueError, match=r"^latent\b"):
        network.restore(LQ)
    with pytest.raises(ValueError, match=r"^latent\b"):
        network.decode(network.project(LQ[:, :, :1]), LQ)
    with pytest.raises(ValueError, match=r"^model\b"):
        ov.load("oasis-student")
    with pytest.raises(TypeError, match=r"^dtype\b"):
        ov.load("oasis-tiny", dtype=torch.int32)


def test_a_checkpoint_loads_as_the_model_of_its_step(monkeypatch: pytest.MonkeyPatch) -> None:
    release = restore_release("8480a6e9")
    monkeypatch.setenv("TMPDIR", "/dev/null/none")
    copy.deepcopy(ov.load(release / "run/checkpoints/step-00000002")).save("from_checkpoint")
    output = ov.load("from_checkpoint")(LQ)
    assert torch.equal(output, ov.load(release / "run/model")(LQ))
    assert not torch.equal(output, ov.load(release / "start")(LQ))
