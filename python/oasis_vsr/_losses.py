"""Losses and critics that are written in Python, as the C++ trainer needs them."""

import abc
import dataclasses
import warnings
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple

import torch
from torch import Tensor, nn

from ._adapter import Adapter
from ._library import check_tensors
from ._random import seed_generators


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
        extra: The other values of a dataset's mapping items, by key. Tensors and arrays are stacked, and other values
            come as lists. They keep the item's layout, range, dtype and frames.
        first_frame: For each sample, the item's frame at which `video`, `hq` and `lq` begin. It is 0 unless
            `train.decoded_frames` picks a window.
        adapter: The instance of your `Adapter` that is being trained, or None. A loss can read the features that its
            hooks kept in this pass, and call its layers, with gradients. `velocity` runs `after_block` again, so read
            such features before any loss calls it.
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
    extra: Mapping[str, Any] = dataclasses.field(default_factory=dict)
    first_frame: list[int] = dataclasses.field(default_factory=list)
    adapter: Adapter | None = None


LossValue = Tensor | Mapping[str, Tensor]
Loss = Callable[[LossInputs], LossValue]


class Critic(nn.Module, abc.ABC):
    """A loss whose network is trained with the model, such as a GAN's discriminator.

    Its modules keep the modes that you give them, so a backbone in `eval()` stays so. The trainer optimizes the
    parameters that require gradients at the start, and saves them and the buffers in its checkpoints. You can freeze
    some of them later, in `critic_loss` or `on_step`. Both methods return a scalar tensor, or a dict of them.
    """

    @abc.abstractmethod
    def model_loss(self, inputs: LossInputs) -> LossValue:
        """The loss that trains the model. Its gradient never reaches this module's parameters."""

    @abc.abstractmethod
    def critic_loss(self, inputs: LossInputs) -> LossValue:
        """The loss that trains this module. It gets detached inputs, after the model's backward pass.

        Detach whatever you take from `inputs.adapter`, since its features and layers belong to the model.
        """


def images(clip: Tensor) -> Tensor:
    """Converts clips `[B, 3, T, H, W]` in [-1, 1] to images `[B * T, 3, H, W]` in [0, 1], without clamping them."""
    check_tensors(clip=clip)
    if clip.dim() != 5:
        raise ValueError(f"clip must have the shape [B, 3, T, H, W], but has {list(clip.shape)}")
    return (clip.transpose(1, 2).flatten(0, 1) + 1) / 2


class Term(NamedTuple):
    """One function that returns a loss value. A critic has two."""

    name: str
    function: Loss
    trains_critic: bool = False
    skips_critic_steps: bool = False


def _call(term: Term, inputs: LossInputs) -> tuple[Tensor, dict[str, Tensor]]:
    """Returns the value of a term and, if it gives a dict, the detached parts of that sum."""
    value = term.function(inputs)
    if isinstance(value, Tensor):
        return value, {}
    if not isinstance(value, Mapping):
        raise TypeError(f"loss '{term.name}' must return a scalar tensor or a dict of them, not {type(value).__name__}")
    for key, part in value.items():
        if not isinstance(part, Tensor):
            raise TypeError(f"'{key}' of loss '{term.name}' must be a scalar tensor, not {type(part).__name__}")
    return sum(value.values(), torch.zeros(())), {str(key): part.detach() for key, part in value.items()}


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


def _is_frozen_network(module: nn.Module, trained: set[Tensor]) -> bool:
    parameters = set(module.parameters())
    return bool(parameters) and not parameters & trained


class Losses:
    """The result of the user's function `losses`. It freezes every module that is not part of a critic.

    Gradient checkpointing repeats parts of a loss during the model's backward pass, which must not train a critic. So
    the critics are paused, that is frozen, from the first loss until the first `critic_loss`, which follows that pass.
    """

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

        self._trained = {name: tensor for name, tensor in self._critic_parameters().items() if tensor.requires_grad}
        self._untrained: dict[str, Tensor] = {}
        self._paused: list[Tensor] = []
        self._buffer_layout = {name: (buffer.shape, buffer.dtype) for name, buffer in self._saved_buffers().items()}
        trained = set(self._trained.values())
        parts = {
            path: part for name, critic in self._critics.items() for path, part in critic.named_modules(prefix=name)
        }
        self._frozen_prefixes = tuple(f"{path}." for path, part in parts.items() if _is_frozen_network(part, trained))

        # A frozen loss may contain a critic's network, as for feature matching.
        modes = {part: part.training for part in parts.values() if hasattr(part, "training")}  # not after jit.freeze
        for name, module in self._modules.items():
            if name not in self._critics:
                module.eval()
            module.requires_grad_(False).zero_grad()
        for part, mode in modes.items():
            part.training = mode
        for parameter in trained:
            parameter.requires_grad_(True)

    def _critic_parameters(self) -> dict[str, Tensor]:
        return _distinct(item for name, critic in self._critics.items() for item in critic.named_parameters(name))

    def move_to(self, device: torch.device) -> None:
        """Moves all modules."""
        # This initialises CUDA for Python, which applies any earlier torch.manual_seed, and must not do so in a step.
        torch.empty(0, device=device)
        for module in self._modules.values():
            module.to(device)
            # The trainer copies the bytes of these tensors, which fails for an expanded or conjugated view.
            for tensor in (*module.parameters(), *module.buffers()):
                if tensor.layout == torch.strided and (0 in tensor.stride() or tensor.is_conj()):
                    tensor.data = tensor.data.resolve_conj().contiguous()
        # Moving a module can replace its parameters.
        self._untrained = self._critic_parameters()
        self._trained = {name: self._untrained.pop(name) for name in self._trained}

    def _pause_critics(self) -> None:
        self.warn_of_unfreezing()
        for parameter in self._trained.values():
            parameter.requires_grad_(False)

    def resume_critics(self) -> None:
        """Gives the critics' trained parameters the `requires_grad` that they had before the pause."""
        while self._paused:
            self._paused.pop().requires_grad_(True)

    def _freeze_untrained(self) -> str:
        """Freezes the critics' parameters that the optimizer lacks. Returns a complaint if any was unfrozen."""
        unfrozen = [name for name, parameter in self._untrained.items() if parameter.requires_grad]
        for name in unfrozen:
            self._untrained[name].requires_grad_(False)
        if not unfrozen:
            return ""
        return (
            f"parameter '{unfrozen[0]}' was frozen when losses returned, so unfreezing it does not train it. To train "
            "it from a later step, leave it unfrozen, and list it in optimizer.groups with from_step"
        )

    def warn_of_unfreezing(self) -> None:
        """Call it after a loss, which may unfreeze its whole critic without meaning to train a frozen backbone."""
        if problem := self._freeze_untrained():
            warnings.warn(problem, stacklevel=1)

    def refuse_unfreezing(self) -> None:
        """Raises ValueError if a critic's parameter that the optimizer lacks has been unfrozen."""
        if problem := self._freeze_untrained():
            raise ValueError(problem)

    def tensors(self, term: Term, kind: str) -> dict[str, Tensor]:
        """The result of the method `kind` of the trainer's `ModuleTerm`. Call `move_to` first.

        Several losses may share a network. So the first `critic_loss` stands for the trained parameters and the buffers
        of all critics, and the first term for all other tensors.
        """
        of_critics = tuple(f"{name}." for name in self._critics)
        if term is self.terms[0]:
            if kind == "frozen_buffers":
                return {name: buffer for name, buffer in self._buffers().items() if not name.startswith(of_critics)}
            if kind == "frozen_parameters":
                return self._frozen_parameters()
            if kind == "frozen":
                return self._frozen()
        elif term is next((other for other in self.terms if other.trains_critic), None):
            if kind == "trained":
                return self._trained
            if kind in ("buffers", "frozen_buffers"):
                return {
                    name: buffer
                    for name, buffer in self._buffers().items()
                    if name.startswith(of_critics) and name.startswith(self._frozen_prefixes) == (kind != "buffers")
                }
        return {}

    def _saved_buffers(self) -> dict[str, Tensor]:
        modules = self._critics | self._modules  # A buffer that a frozen loss shares has the critic's name.
        saved = {key for name, module in modules.items() for key in module.state_dict(prefix=f"{name}.")}
        if extra := [key.removesuffix("._extra_state") for key in saved if key.endswith("._extra_state")]:
            raise TypeError(
                f"module '{min(extra)}' defines get_extra_state, but a checkpoint holds only parameters and buffers: "
                "keep that state in a buffer"
            )
        named = (item for name, module in modules.items() for item in module.named_buffers(name))
        return _distinct((name, buffer) for name, buffer in named if name in saved and buffer.layout == torch.strided)

    def _buffers(self) -> dict[str, Tensor]:
        buffers = self._saved_buffers()
        layout = {name: (buffer.shape, buffer.dtype) for name, buffer in buffers.items()}
        if changed := layout.items() ^ self._buffer_layout.items():
            raise ValueError(
                f"buffer '{min(name for name, _ in changed)}' must keep its shape and dtype during training, because "
                "it is saved; register a cache with persistent=False"
            )
        return buffers

    def _frozen_parameters(self) -> dict[str, Tensor]:
        named = (item for name, module in self._modules.items() for item in module.named_parameters(name))
        return _distinct((item for item in named if item[1].layout == torch.strided), without=self._trained.values())

    def _frozen(self) -> dict[str, Tensor]:
        """The modules' tensors that are neither trained parameters nor persistent buffers."""
        named: list[tuple[str, Tensor]] = []
        for name, module in self._modules.items():
            named += [*module.named_parameters(name), *module.named_buffers(name)]
        return _distinct(named, without=[*self._trained.values(), *self._saved_buffers().values()])

    def needs(self) -> dict[str, int]:
        """The fields of the trainer's `ExtensionNeeds`."""

        def total(attribute: str, default: int = 0) -> int:
            return sum(int(getattr(loss, attribute, default)) for loss in self._losses.values())

        held = self._frozen() | self._saved_buffers()
        return {
            "trained_parameters": sum(parameter.numel() for parameter in self._trained.values()),
            "frozen_bytes": sum(tensor.nbytes for tensor in held.values()),
            "activation_bytes": total("activation_bytes"),
            "velocity_calls": total("velocity_calls"),
            "frames": total("needs_frames", True),
            "target_latent": total("needs_target_latent"),
        }

    def compute(self, term: Term, inputs: LossInputs) -> tuple[Tensor | None, dict[str, Tensor]]:
        """Returns the value of one term, or None if this step skips it, and the parts of that value to log."""
        if term is self.terms[0]:
            seed_generators()
            self._paused += [parameter for parameter in self._trained.values() if parameter.requires_grad]
            self._pause_critics()
        if term.trains_critic:
            self.resume_critics()
            return _call(term, _detached(inputs))
        if term.skips_critic_steps and not inputs.updates_model:
            return None, {}
        value = _call(term, inputs)
        self._pause_critics()  # again, since the loss may freeze and unfreeze a critic itself
        return value
