"""Tests of the losses, critics and settings that `ov.train` takes."""

import copy
import math
import sys
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import torch
import torch.nn.functional as F
from torch import Tensor, nn

import oasis_vsr as ov
from small_run import example, logged, train, weights
from support import read_safetensors, run

pytestmark = pytest.mark.usefixtures("training_inputs")
# Only the Python losses train the DiT here. A new model's last layers are zero, and would pass no gradient to it.
ONLY_PYTHON = ["start=oasis-mini", "loss.pixel=off", "train.steps=1"]


def l1(inputs: ov.LossInputs) -> Tensor:
    return F.l1_loss(inputs.video, inputs.hq)


class Judge(ov.Critic):
    def __init__(self) -> None:
        super().__init__()
        self.net = nn.Sequential(nn.Conv2d(3, 4, 3), nn.BatchNorm2d(4))

    def forward(self, clip: Tensor) -> Tensor:
        score: Tensor = self.net(ov.images(clip))
        return score.abs().mean()

    def model_loss(self, inputs: ov.LossInputs) -> Tensor:
        return self.forward(inputs.video)

    def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
        return self.forward(inputs.hq) - self.forward(inputs.video)


class Magnitude(torch.autograd.Function):
    @staticmethod
    def forward(context: Any, x: Tensor) -> Tensor:
        context.save_for_backward(x)
        return x.abs()

    @staticmethod
    def backward(context: Any, *gradients: Tensor) -> Any:
        return gradients[0] * context.saved_tensors[0].sign()


def l1_with_own_backward(inputs: ov.LossInputs) -> Tensor:
    errors: Tensor = Magnitude.apply(inputs.video - inputs.hq)  # type: ignore[no-untyped-call]
    return errors.mean()


@pytest.mark.parametrize(("loss", "precision"), [(l1, "fp32"), (l1, "bf16"), (l1_with_own_backward, "fp32")])
def test_a_python_l1_gives_the_bits_of_the_built_in_one(loss: Any, precision: str) -> None:
    options = ["--set", "loss.pixel=l1", "--set", f"precision={precision}", "--out", "stock"]
    run("oasis-train", "--config", "config.yaml", "--device", "cpu", *options)
    train("loss.pixel=off", f"precision={precision}", losses=lambda _: {"own": loss})
    assert weights() == weights("stock")
    assert logged("loss/own") == logged("loss/pixel", "stock")


def test_the_parts_of_a_dict_are_summed_and_logged_separately() -> None:
    def parts(inputs: ov.LossInputs) -> dict[str, Tensor]:
        return {"l1": l1(inputs), "constant": torch.tensor(3.0)}

    train("loss.pixel=l1", "output=stock")
    train("loss.pixel=off", losses=lambda _: {"own": parts})
    assert weights() == weights("stock")
    assert logged("loss/own_l1") == logged("loss/pixel", "stock")
    assert logged("loss/own_constant") == {1: 3, 2: 3}
    total = {step: value + 3 for step, value in logged("loss", "stock").items()}
    assert logged("loss") == logged("loss/own") == pytest.approx(total)


def test_a_loss_gets_its_own_inputs_and_can_train_through_the_velocity() -> None:
    seen: list[ov.LossInputs] = []

    def spoil(inputs: ov.LossInputs) -> Tensor:
        return inputs.hq.fill_(9).mean() * inputs.video.mean() * 0

    def denoise(inputs: ov.LossInputs) -> Tensor:
        seen.append(inputs)
        return inputs.velocity(inputs.lq_latent.detach(), torch.tensor([500.0])).square().mean()

    train(*ONLY_PYTHON, "loss.shift=3", losses=lambda _: {"spoil": spoil, "denoise": denoise})
    assert [(inputs.step, inputs.updates_model) for inputs in seen] == [(0, True)] * 2
    inputs = seen[0]
    assert (inputs.video.shape, inputs.lq.shape) == ((1, 3, 5, 64, 64), (1, 3, 5, 16, 16))
    assert inputs.hq.max() < 2
    assert inputs.latent.grad_fn is not None
    ((down, right),) = inputs.shifts
    assert {down, right} <= {0, 1, 2, 3}
    assert inputs.target_latent is None
    assert logged("grad_norm/dit")[1] > 0
    with pytest.raises(RuntimeError, match="run has ended"):
        inputs.velocity(inputs.lq_latent, torch.tensor([500.0]))


def test_images_are_the_frames_of_each_clip_in_the_unit_range() -> None:
    clips = 3 * torch.rand(2, 3, 5, 4, 6) - 1.5
    assert torch.equal(ov.images(clips)[7], (clips[1, :, 2] + 1) / 2)


def test_the_perceptual_example_stays_frozen(monkeypatch: pytest.MonkeyPatch) -> None:
    features = nn.Sequential(nn.Conv2d(3, 4, 3), nn.BatchNorm2d(4), nn.ReLU(inplace=True), nn.Conv2d(4, 4, 3))
    before = copy.deepcopy(features.state_dict())
    models = SimpleNamespace(vgg19=lambda weights: SimpleNamespace(features=features))
    monkeypatch.setitem(sys.modules, "torchvision", SimpleNamespace(models=models))
    train(*ONLY_PYTHON, "custom.layers=[1, 3]", losses=example("perceptual_loss.py")["losses"])
    torch.testing.assert_close(features.state_dict(), before, rtol=0, atol=0)
    assert not any(parameter.requires_grad for parameter in features.parameters())
    assert logged("grad_norm/dit")[1] > 0


def test_no_gradient_of_a_model_loss_reaches_a_critic() -> None:
    class Idle(Judge):
        def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
            return 0 * super().critic_loss(inputs)

    class Matching(nn.Sequential):
        def forward(self, inputs: ov.LossInputs) -> Tensor:
            features: Tensor = self[0](ov.images(inputs.video))
            return features.square().mean()

    critic = Idle()
    train(*ONLY_PYTHON, losses=lambda _: {"judge": critic, "matching": Matching(critic.net)})
    assert logged("grad_norm/judge") == {1: 0}
    assert logged("grad_norm/dit")[1] > 0
    assert all(module.training for module in critic.modules())


def test_a_critic_may_be_frozen_during_a_warm_up() -> None:
    class Late(Judge):
        def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
            self.requires_grad_(inputs.step >= 1)
            return super().critic_loss(inputs)

    train("train.steps=2", losses=lambda _: {"judge": Late()})
    assert logged("grad_norm/judge")[1] == 0 < logged("grad_norm/judge")[2]


def test_no_gradient_of_a_critic_loss_reaches_the_model() -> None:
    class Harmless(Judge):
        def model_loss(self, inputs: ov.LossInputs) -> Tensor:
            return 0 * super().model_loss(inputs)

        def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
            velocity = inputs.velocity(inputs.latent, torch.tensor([500.0]))
            return super().critic_loss(inputs) + velocity.square().mean() + inputs.latent.square().mean()

    critic = Harmless()
    critic.net[1].requires_grad_(False)
    before = copy.deepcopy(critic)
    train(*ONLY_PYTHON, losses=lambda _: {"judge": critic})
    assert logged("grad_norm/dit") == {1: 0}
    assert not torch.equal(critic.get_parameter("net.0.weight"), before.get_parameter("net.0.weight"))
    assert torch.equal(critic.get_parameter("net.1.weight"), before.get_parameter("net.1.weight"))


def test_a_step_for_the_critic_alone_skips_its_model_loss() -> None:
    train("optimizer.critic_updates=2", losses=lambda _: {"judge": Judge()})
    assert (list(logged("loss/judge")), list(logged("loss/judge_critic"))) == ([2], [1, 2])


class Counting(Judge):
    """Replaces its buffer, instead of changing it in place. Its gradient is not finite in the step `bad_step`."""

    calls: Tensor

    def __init__(self, bad_step: int = -1) -> None:
        super().__init__()
        self.bad_step = bad_step
        self.register_buffer("calls", torch.tensor(0))

    def critic_loss(self, inputs: ov.LossInputs) -> Tensor:
        self.calls = self.calls + 1
        return super().critic_loss(inputs) * (math.nan if inputs.step == self.bad_step else 1)


def test_buffers_are_resumed_and_a_skipped_step_does_not_change_them() -> None:
    for output, steps in (("whole", 4), ("run", 1), ("run", 4)):
        train(f"output={output}", f"train.steps={steps}", losses=lambda _: {"judge": Counting(bad_step=2)}, resume=True)
    assert weights() == weights("whole")
    assert read_safetensors(Path("run/critic.safetensors"))["judge.calls"] == 6  # two micro-batches in three steps


def test_an_expanded_buffer_is_resumed() -> None:
    for steps in (1, 2):
        critic = Judge()
        critic.register_buffer("kernel", torch.full((3, 3), steps).expand(3, 1, 3, 3))
        train(f"train.steps={steps}", losses=partial(lambda judge, _: {"judge": judge}, critic), resume=True)
    assert critic.get_buffer("kernel").eq(1).all()


def test_a_checkpoint_without_buffers_resumes(capfd: pytest.CaptureFixture[str]) -> None:
    earlier = Judge()
    earlier.net[1] = nn.BatchNorm2d(4, track_running_stats=False)
    train("train.steps=1", losses=lambda _: {"judge": earlier})
    assert train(losses=lambda _: {"judge": Judge()}, resume=True).step == 2
    assert "holds no buffers" in capfd.readouterr().err


def test_a_buffer_that_changes_its_shape_is_named() -> None:
    class Growing(Counting):
        def model_loss(self, inputs: ov.LossInputs) -> Tensor:
            self.calls = self.calls.repeat(2)
            return super().model_loss(inputs)

    with pytest.raises(ValueError, match=r"buffer 'judge\.calls' must keep its shape"):
        train(losses=lambda _: {"judge": Growing()})


def test_losses_are_made_once_from_the_seed_of_the_run() -> None:
    draws: list[float] = []

    def losses(_: Mapping[str, Any]) -> dict[str, Any]:
        draws.append(torch.rand(()).item())
        return {}

    for seed in (1, 2, 1):
        train(f"seed={seed}", f"output=run{len(draws)}", "train.steps=1", losses=losses)
    assert draws[0] == draws[2] != draws[1]
    assert len(draws) == 3


def test_a_loss_can_ask_for_the_target_latent_and_do_without_frames() -> None:
    class Latent(nn.Module):
        needs_frames, needs_target_latent = False, True

        def forward(self, inputs: ov.LossInputs) -> Tensor:
            assert inputs.video is None
            return F.mse_loss(inputs.latent, inputs.target_latent)

    train("start=wan-mini", "projector_init_samples=2", "loss.pixel=off", losses=lambda _: {"own": Latent()})
    assert logged("loss/own")[1] > 0


def test_settings_have_the_types_of_yaml() -> None:
    found: list[Mapping[str, Any]] = []

    def losses(settings: Mapping[str, Any]) -> dict[str, Any]:
        found.append({**settings, "nested": dict(settings["nested"])})
        return {}

    values = r'[3, 1e-3, 2.0, -.inf, off, y, "7", "a\"\t", ~, {a: 1}]'
    train(f"custom={{values: {values}, nested: {{on: true}}}}", losses=losses)
    expected = [3, 1e-3, 2.0, -math.inf, False, "y", "7", 'a"\t', None, {"a": 1}]
    assert repr(found) == repr([{"values": expected, "nested": {"on": True}}])


def test_a_setting_that_the_first_update_has_not_read_is_an_error() -> None:
    def losses(settings: Mapping[str, Any]) -> dict[str, Any]:
        return {"late": lambda inputs: settings["late"].get("weight", 1) * l1(inputs)}

    with pytest.raises(ValueError, match=r"'custom\.late\.wieght'.*did you mean 'weight'"):
        train("train.steps=1", "custom.late.wieght=2", losses=losses)
    with pytest.raises(ValueError, match=r"'custom\.other'"):
        train("custom.other=2", losses=lambda _: {})
    assert train("train.steps=1", "custom.late.weight=2", losses=losses).step == 1


@pytest.mark.parametrize(
    ("losses", "error", "message"),
    [
        ({"own": l1}, TypeError, "losses must be a function"),
        (lambda _: [l1], TypeError, "losses must return a dict"),
        (lambda _: {"own": 1}, TypeError, "loss 'own' must be a function"),
        (lambda _: {"own": lambda inputs: 0.5}, TypeError, "loss 'own' must return a scalar tensor .* not float"),
        (lambda _: {"own": lambda inputs: {"a": 0.5}}, TypeError, "'a' of loss 'own' must be a scalar tensor"),
        (lambda _: {"own": lambda inputs: {"a": inputs.video}}, ValueError, "'own_a' is not a scalar"),
        (lambda _: {"own": lambda inputs: {"a": l1(inputs).detach()}}, ValueError, "'own' .* has no gradient"),
        (lambda _: {"own": lambda inputs: inputs.video}, ValueError, "'own' is not a scalar"),
        (lambda settings: settings["absent"], KeyError, r"has no custom\.absent"),
    ],
)
def test_a_wrong_loss_is_named(losses: Any, error: type[Exception], message: str) -> None:
    with pytest.raises(error, match=message):
        train(losses=losses)
