"""What a run keeps of its losses, which random numbers they draw, and which of their mistakes it refuses."""

import random
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import torch
from torch import Tensor, nn
from torch.nn.attention import SDPBackend, sdpa_kernel
from torch.utils.checkpoint import checkpoint

import oasis_vsr as ov
from habits import Balanced, Checkpointed, Features, Gan, backbone, layers
from small_run import logged, train, weights, write_test_set
from support import read_safetensors
from test_losses import l1

pytestmark = pytest.mark.usefixtures("training_inputs")


def test_a_checkpoint_holds_a_frozen_networks_buffer_only_if_it_has_changed() -> None:
    def losses(_: object) -> dict[str, Any]:
        return {"gan": Gan(backbone()), "features": Features(backbone()), "balanced": balanced}

    balanced = Balanced()
    for step in (1, 2):
        train(f"train.steps={step}", losses=losses, resume=True)
        saved = read_safetensors(Path(f"run/checkpoints/step-{step:08}/optimizer-0-of-1.safetensors"))
        assert [name for name in saved if name.startswith("loss_buffer.")] == ["loss_buffer.balanced.mean"]
        balanced.forward = l1  # type: ignore[method-assign]


def test_a_run_resumes_with_a_frozen_loss_more_or_less() -> None:
    train("train.steps=1", losses=lambda _: {"own": l1, "balanced": Balanced()})
    assert train(losses=lambda _: {"own": l1, "features": Features(backbone())}, resume=True).step == 2


@pytest.mark.parametrize("kind", [Gan, Features])
def test_extra_state_is_refused(kind: Any) -> None:
    class Remembering(nn.Identity):
        def get_extra_state(self) -> float:
            return 0.5

    with pytest.raises(TypeError, match=r"module 'own\.\w+' defines get_extra_state"):
        train(losses=lambda _: {"own": kind(Remembering())})


def test_a_critic_can_be_trained_again() -> None:
    critic = Gan(backbone())
    before = [parameter.requires_grad for parameter in critic.parameters()]
    train("train.steps=1", losses=lambda _: {"gan": critic})
    assert [parameter.requires_grad for parameter in critic.parameters()] == before


def test_a_critic_that_assigns_to_data_is_still_trained() -> None:
    class Assigning(Gan):
        def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
            self.head.weight.data = self.head.weight.data.clone()
            return super().critic_loss(inputs)

    train("output=plain", losses=lambda _: {"gan": Gan()})
    train(losses=lambda _: {"gan": Assigning()})
    assert weights() == weights("plain")


def test_weights_that_on_step_clips_are_saved_even_after_an_evaluation() -> None:
    critic = Gan()

    def clip(_: ov.StepInfo) -> None:
        critic.head.weight.data = critic.head.weight.clamp(-0.01, 0.01)

    train("train.steps=1", write_test_set(), losses=lambda _: {"gan": critic}, on_step=clip)
    restored = Gan()
    with pytest.warns(UserWarning, match="nothing was trained"):
        train("train.steps=1", losses=lambda _: {"gan": restored}, resume=True)
    assert restored.head.weight.abs().max().item() == pytest.approx(0.01)


@pytest.mark.parametrize("reentrant", [False, True])
def test_checkpointing_repeats_the_dropout_of_a_critic(reentrant: bool) -> None:
    def losses(wrap: Any, _: object) -> dict[str, Any]:
        return {"gan": Gan(wrap(layers().append(nn.Dropout(0.5))))}

    train("output=plain", losses=partial(losses, lambda network: network))
    train(losses=partial(losses, partial(Checkpointed, reentrant)))
    assert logged("grad_norm/gan") == logged("grad_norm/gan", "plain")
    assert weights()["decoder.safetensors"] == weights("plain")["decoder.safetensors"]


def test_random_and_numpy_follow_the_seed_also_after_a_resume() -> None:
    draws: dict[str, list[float]] = {"whole": [], "parts": [], "other": []}

    def losses(output: str, _: object) -> dict[str, Any]:
        initial = random.random() + np.random.rand()

        def drawing(inputs: ov.LossInputs) -> Tensor:
            draws[output] += [initial + random.random(), np.random.rand()]
            return l1(inputs)

        return {"first": drawing, "second": drawing}

    for output, steps, seed in (("whole", 2, 0), ("parts", 1, 0), ("parts", 2, 0), ("other", 1, 1)):
        train(f"output={output}", f"train.steps={steps}", f"seed={seed}", losses=partial(losses, output), resume=True)
    assert draws["parts"] == draws["whole"]
    assert len({*draws["whole"], *draws["other"]}) == 16 + 8


class Detached(Gan):
    def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
        return super().critic_loss(inputs).detach()


@pytest.mark.parametrize(
    ("loss", "name"),
    [
        (torch.no_grad()(l1), "own"),
        (lambda inputs: torch.tensor(l1(inputs).item(), requires_grad=True), "own"),
        (Detached(), "own_critic"),
    ],
)
def test_a_loss_without_a_gradient_is_refused(loss: Any, name: str) -> None:
    with pytest.raises(ValueError, match=f"'{name}' is not zero, but has no gradient"):
        train(losses=lambda _: {"own": loss})


def test_a_gradient_that_reentrant_checkpointing_hides_is_accepted() -> None:
    def hidden(inputs: ov.LossInputs) -> Any:
        latent = inputs.lq_latent.detach().requires_grad_()
        return (checkpoint(inputs.velocity, latent, torch.tensor([500.0]), use_reentrant=True) - 1).square().mean()

    train("loss.pixel=off", "train.steps=1", losses=lambda _: {"own": hidden})
    assert logged("grad_norm/dit")[1] > 0


@pytest.mark.parametrize("recompute", ["dit", "all"])
def test_a_second_derivative_through_a_checkpointed_dit_is_refused(recompute: str) -> None:
    def penalty(inputs: ov.LossInputs) -> Tensor:
        latent = inputs.lq_latent.detach().requires_grad_()
        with sdpa_kernel(SDPBackend.MATH):  # Torch's other attention kernels refuse it themselves.
            velocity = inputs.velocity(latent, torch.tensor([500.0]))
            return torch.autograd.grad(velocity.square().mean(), latent, create_graph=True)[0].square().sum()

    with pytest.raises(RuntimeError, match="gradient checkpointing has no second derivative"):
        train(f"train.recompute={recompute}", losses=lambda _: {"penalty": penalty})
