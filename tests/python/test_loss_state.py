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
from habits import Balanced, Checkpointed, Features, Gan, Toggling, backbone, layers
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


def test_the_file_of_the_critics_holds_all_their_buffers_and_no_others() -> None:
    train("train.steps=1", losses=lambda _: {"balanced": Balanced(), "gan": Gan(backbone())})
    buffers = {f"gan.body.1.{name}" for name in ("running_mean", "running_var", "num_batches_tracked")}
    assert read_safetensors(Path("run/critic.safetensors")).keys() == {"gan.head.weight", "gan.head.bias", *buffers}


def test_on_step_sees_and_can_freeze_the_trained_parameters() -> None:
    critic = Gan()
    seen: list[tuple[int, Tensor, Tensor]] = []

    def freeze(_: ov.StepInfo) -> None:
        trained = sum(parameter.requires_grad for parameter in critic.parameters())
        seen.append((trained, critic.get_parameter("body.0.weight").clone(), critic.head.weight.clone()))
        critic.body.requires_grad_(False)

    train(losses=lambda _: {"gan": critic}, on_step=freeze)
    (before, body, head), (after, later_body, later_head) = seen
    assert (before, after, body.equal(later_body), head.equal(later_head)) == (8, 2, True, False)


def test_unfreezing_is_refused_in_on_step_and_warned_of_in_a_loss() -> None:
    critic = Gan(backbone())
    with pytest.raises(ValueError, match=r"'gan\.body\.0\.0\.weight' was frozen.*from_step"):
        train(losses=lambda _: {"gan": critic}, on_step=lambda _: critic.requires_grad_(True))
    train("output=plain", losses=lambda _: {"gan": Gan(backbone())})
    with pytest.warns(UserWarning, match="was frozen.*from_step"):
        train(losses=lambda _: {"gan": Toggling(backbone())}, on_step=lambda _: None)
    assert weights() == weights("plain")


def test_a_tensor_that_only_critic_loss_uses_must_be_registered(capfd: pytest.CaptureFixture[str]) -> None:
    hidden = torch.ones(7, requires_grad=True)

    class Hiding(Gan):
        def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
            return super().critic_loss(inputs) + hidden.sum()

    train("train.steps=1", losses=lambda _: {"gan": Hiding()})
    assert "'gan_critic' uses tensors that require gradients" in capfd.readouterr().err


@pytest.mark.filterwarnings("ignore:.*torch.jit")
def test_a_critic_may_hold_a_frozen_script_and_a_conjugate_view() -> None:
    critic = Gan(torch.jit.freeze(torch.jit.script(layers().eval())))
    critic.register_buffer("filter", torch.tensor([1j]).conj())
    train("train.steps=1", losses=lambda _: {"gan": critic})
    assert critic.get_buffer("filter").item() == -1j


def test_a_run_whose_losses_were_empty_resumes_without_them() -> None:
    train("train.steps=1", losses=lambda _: {})
    assert train(resume=True).step == 2


def test_a_frozen_parameter_that_on_step_changes_is_saved_even_after_an_evaluation() -> None:
    critic, restored = Gan(backbone()), Gan(backbone())
    bias = critic.get_parameter("body.1.bias")
    train("train.steps=1", write_test_set(), losses=lambda _: {"gan": critic}, on_step=lambda _: bias.data.fill_(3))
    train(losses=lambda _: {"gan": restored}, resume=True)
    assert restored.get_parameter("body.1.bias").eq(3).all()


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
    found, expected = (read_safetensors(Path(run, "model/decoder.safetensors")) for run in ("run", "plain"))
    torch.testing.assert_close(found, expected, rtol=0, atol=1e-5)  # Rounding gives 7e-8, another dropout mask 2e-3.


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
