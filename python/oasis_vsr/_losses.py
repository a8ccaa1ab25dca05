"""Losses and critics that are written in Python, as the C++ trainer needs them."""

import abc
import contextlib
import dataclasses
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, NamedTuple

import torch
from torch import Tensor, nn

from ._library import check_tensors


@dataclasses.dataclass(frozen=True)
class LossInputs:
    """What a loss gets for one micro-batch, on the training device. Each loss has its own copies of the tensors.

    A tensor that the run does not compute is None.

    Attributes:
        video: The predicted frames `[B, 3, T, H, W]`, float32, in about [-1, 1] but not clamped. It is computed unless
            every loss sets `needs_frames = False`.
        hq: The target of `video`, in [-1, 1].
        lq: The model's input `[B, 3, T, H/4, W/4]`, in [-1, 1].
        latent: The predicted latent, if the model has one.
        target_latent: The latent of `hq`, if `loss.latent` is on or a loss sets `needs_target_latent = True`.
        lq_latent: The DiT's input, if the run trains an OASIS model.
        shifts: For each sample, the random (down, right) crop offset of `loss.shift`. Empty if that is off.
        step: The optimizer steps before this one.
        updates_model: False in a step that updates only the critics (`optimizer.critic_updates`).
        velocity: Runs the DiT that is being trained on a latent `[B, C, frames, H, W]` with even H and W, at timesteps
            `[B]` from 0 to 1000. It returns the predicted velocity (noise minus clean latent), and is differentiable.
    """

    video: Tensor
    hq: Tensor
    lq: Tensor
    latent: Tensor
    target_latent: Tensor
    lq_latent: Tensor
    shifts: list[tuple[int, int]]
    step: int
    updates_model: bool
    velocity: Callable[[Tensor, Tensor], Tensor]


Loss = Callable[[LossInputs], Tensor]


class Critic(nn.Module, abc.ABC):
    """A loss whose network is trained with the model, such as a GAN's discriminator.

    It runs in training mode. The trainer optimizes the parameters that require gradients, and saves them and the
    buffers in its checkpoints. Both methods return a scalar tensor.

    Do not use `torch.utils.checkpoint` in it. The parameters are frozen only during the call of `model_loss`, and a
    repeated forward pass would find them trainable.
    """

    @abc.abstractmethod
    def model_loss(self, inputs: LossInputs) -> Tensor:
        """The loss that trains the model. Its gradient never reaches this module's parameters."""

    @abc.abstractmethod
    def critic_loss(self, inputs: LossInputs) -> Tensor:
        """The loss that trains this module. Its inputs are detached, so its gradient never reaches the model."""


def images(clip: Tensor) -> Tensor:
    """Converts clips `[B, 3, T, H, W]` in [-1, 1] to images `[B * T, 3, H, W]` in [0, 1], without clamping them."""
    check_tensors(clip=clip)
    if clip.dim() != 5:
        raise ValueError(f"clip must have the shape [B, 3, T, H, W], but has {list(clip.shape)}")
    return (clip.transpose(1, 2).flatten(0, 1) + 1) / 2


class Term(NamedTuple):
    """One logged loss value."""

    name: str
    function: Loss
    trains_critic: bool = False
    skips_critic_steps: bool = False


@contextlib.contextmanager
def _without_gradients(parameters: list[Tensor]) -> Iterator[None]:
    for parameter in parameters:
        parameter.requires_grad_(False)
    try:
        yield
    finally:
        for parameter in parameters:
            parameter.requires_grad_(True)


def _detached(inputs: LossInputs) -> LossInputs:
    fields: dict[str, Any] = {name: value.detach() for name, value in vars(inputs).items() if isinstance(value, Tensor)}
    return dataclasses.replace(inputs, velocity=torch.no_grad()(inputs.velocity), **fields)


def _distinct(named: Iterable[tuple[str, Tensor]], without: Iterable[Tensor] = ()) -> dict[str, Tensor]:
    """Keeps the first name of each tensor, since several losses may share a network."""
    names: dict[Tensor, str] = {}
    for name, tensor in named:
        names.setdefault(tensor, name)
    left_out = set(without)
    return {name: tensor for tensor, name in names.items() if tensor not in left_out}


class Losses:
    """The result of the user's function `losses`. It freezes every module that is not a critic."""

    def __init__(self, losses: Mapping[str, Loss]) -> None:
        if not isinstance(losses, Mapping):
            raise TypeError(f"losses must return a dict of names and losses, not {type(losses).__name__}")
        self._losses = dict(losses)
        self._modules = {name: loss for name, loss in losses.items() if isinstance(loss, nn.Module)}
        self._critics = {name: loss for name, loss in losses.items() if isinstance(loss, Critic)}
        self.terms: list[Term] = []
        for name, loss in losses.items():
            if isinstance(loss, Critic):
                self.terms.append(Term(name, loss.model_loss, skips_critic_steps=True))
                self.terms.append(Term(f"{name}_critic", loss.critic_loss, trains_critic=True))
            elif callable(loss):
                self.terms.append(Term(name, loss))
            else:
                raise TypeError(f"loss '{name}' must be a function, a module or a Critic, not {type(loss).__name__}")

        # The critics come last, because a frozen loss may contain a critic's network, as for feature matching.
        self._trained = list(self.trained().values())
        for module in self._modules.values():
            module.eval()
            module.requires_grad_(False).zero_grad()
        for critic in self._critics.values():
            critic.train()
        for parameter in self._trained:
            parameter.requires_grad_(True)
        self._buffer_layout = {name: (buffer.shape, buffer.dtype) for name, buffer in self._saved_buffers().items()}

    def move_to(self, device: torch.device) -> None:
        """Moves all modules."""
        # This initialises CUDA for Python, which applies any earlier torch.manual_seed, and must not do so in a step.
        torch.empty(0, device=device)
        for module in self._modules.values():
            module.to(device)
            # The trainer copies values into these tensors, which an expanded one, such as a filter kernel, cannot take.
            for tensor in (*module.parameters(), *module.buffers()):
                if tensor.layout == torch.strided and 0 in tensor.stride():
                    tensor.data = tensor.data.contiguous()
        self._trained = list(self.trained().values())

    def trained(self) -> dict[str, Tensor]:
        """The critics' parameters that require gradients."""
        named = (item for name, critic in self._critics.items() for item in critic.named_parameters(name))
        return _distinct((name, parameter) for name, parameter in named if parameter.requires_grad)

    def _saved_buffers(self) -> dict[str, Tensor]:
        saved = {key for name, critic in self._critics.items() for key in critic.state_dict(prefix=f"{name}.")}
        named = (item for name, critic in self._critics.items() for item in critic.named_buffers(name))
        return _distinct((name, buffer) for name, buffer in named if name in saved)

    def buffers(self) -> dict[str, Tensor]:
        """The critics' persistent buffers."""
        buffers = self._saved_buffers()
        layout = {name: (buffer.shape, buffer.dtype) for name, buffer in buffers.items()}
        if changed := layout.items() ^ self._buffer_layout.items():
            raise ValueError(
                f"buffer '{min(name for name, _ in changed)}' must keep its shape and dtype during training, because "
                "it is saved; register a cache with persistent=False"
            )
        return buffers

    def frozen(self) -> dict[str, Tensor]:
        """All other parameters and buffers of the modules."""
        named: list[tuple[str, Tensor]] = []
        for name, module in self._modules.items():
            named += [*module.named_parameters(name), *module.named_buffers(name)]
        return _distinct(named, without=[*self._trained, *self.buffers().values()])

    def needs(self) -> dict[str, int]:
        """The fields of the trainer's `ExtensionNeeds`."""

        def total(attribute: str, default: int = 0) -> int:
            return sum(int(getattr(loss, attribute, default)) for loss in self._losses.values())

        return {
            "trained_parameters": sum(parameter.numel() for parameter in self._trained),
            "frozen_bytes": sum(tensor.nbytes for tensor in (self.frozen() | self.buffers()).values()),
            "activation_bytes": total("activation_bytes"),
            "velocity_calls": total("velocity_calls"),
            "frames": total("needs_frames", True),
            "target_latent": total("needs_target_latent"),
        }

    def compute(self, term: Term, inputs: LossInputs) -> Tensor | None:
        """Returns the value of one term, or None if this step skips it."""
        if term.skips_critic_steps and not inputs.updates_model:
            return None
        if term.trains_critic:
            value = term.function(_detached(inputs))
        else:
            with _without_gradients(self._trained):
                value = term.function(inputs)
        if not isinstance(value, Tensor):
            raise TypeError(f"loss '{term.name}' must return a scalar tensor, not {type(value).__name__}")
        return value
