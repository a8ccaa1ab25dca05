"""Adapters, the layers that a user adds to an OASIS model, written in Python."""

import contextlib
import random
import sys
from collections.abc import Callable, Iterator, Mapping
from typing import Any, NamedTuple

import torch
from torch import Tensor, nn

from ._adapter_settings import AdapterSettings
from ._library import callback
from ._random import seed_generators
from ._run_lock import is_training


class DitSizes(NamedTuple):
    """The sizes of a model's DiT: `dim` channels per token, `layers` blocks, and latents of `in_channels`."""

    dim: int
    layers: int
    num_heads: int
    head_dim: int
    ffn_dim: int
    freq_dim: int
    text_dim: int
    in_channels: int
    out_channels: int


class TokenGrid(NamedTuple):
    """The tokens of one clip. `tokens.unflatten(1, grid)` has the shape `[B, frames, rows, cols, dim]`."""

    frames: int
    rows: int
    cols: int


class Adapter(nn.Module):
    """Your own layers, which are trained, saved and run with an OASIS model. Override any of the three hooks:

        lq -> projector -> [hook] -> DiT block -> [hook] -> ... -> step -> [hook] -> decoder

    The hooks get float32 tensors on the model's device, and return a tensor with the shape of their first argument.
    Only parameters and persistent buffers are saved. Parameters that the constructor freezes stay frozen, and modules
    that it puts in `eval()` stay so during training.
    """

    def after_projector(self, z_l: Tensor, lq: Tensor) -> Tensor:
        """Returns the DiT's input, from the projector's `[B, C, n+1, h/2, w/2]` and the clip `[B, 3, 4n+1, h, w]`."""
        return z_l

    def after_block(self, tokens: Tensor, block: int, grid: TokenGrid) -> Tensor:
        """Returns the replacement of the output `[B, tokens, dim]` of a DiT block. `block` counts from 0."""
        return tokens

    def after_step(self, z_h: Tensor, z_l: Tensor) -> Tensor:
        """Returns the decoder's input, from the restored latent `z_h` and the DiT's input `z_l`."""
        return z_h

    def activation_bytes(self, grid: TokenGrid, with_gradients: bool) -> int:
        """Returns the peak memory of the adapter's activations for one clip, for the memory plans."""
        return 0


MakeAdapter = Callable[[Mapping[str, Any], DitSizes], Adapter]
_HOOKS = "after_projector", "after_block", "after_step"
_ADAPTERS: dict[str, MakeAdapter] = {}


def register_adapter(name: str, adapter: MakeAdapter) -> None:
    """Lets this process train and run models whose `adapter.name` is `name`. Registering a name again replaces it.

    Args:
        name: What the configuration and the model folder call the adapter.
        adapter: A subclass of `Adapter`, or a function that returns an instance. It takes the configuration's section
            `adapter:` as a mapping, and the `DitSizes`. The model stores each setting that it reads, including a
            default given to `settings.get`; a key that it does not read is an error. It may be called several times.
    """
    if isinstance(adapter, nn.Module) or not callable(adapter):
        raise TypeError(f"adapter must be a subclass of ov.Adapter, not an instance of {type(adapter).__name__}")
    torch.ops.oasis.register_adapter(name)
    _ADAPTERS[name] = adapter


class Instance:
    """A user's adapter, and the parameters and buffers that C++ shares with it."""

    def __init__(self, name: str, module: Adapter) -> None:
        self.name, self.module = name, module
        saved = module.state_dict().keys()
        if extra := [key for key in saved if key.endswith("_extra_state")]:
            raise TypeError(
                f"adapter '{name}' has '{extra[0]}', but a model holds only parameters and buffers: "
                "keep that state in a buffer"
            )
        for tensor in (*module.parameters(), *module.buffers()):
            if 0 in tensor.stride():  # Stored values cannot be copied into an expanded view.
                tensor.data = tensor.data.contiguous()
        # C++ gets aliases, since repointing a buffer itself would change what autograd has saved of it.
        self.buffers = {key: buffer.detach() for key, buffer in module.named_buffers() if key in saved}
        self.frozen = [parameter for parameter in module.parameters() if not parameter.requires_grad]
        self._in_eval = [part for part in module.modules() if not getattr(part, "training", True)]
        self._is_trained = self._awaits_eval = False
        self._seed: int | None = None

    @staticmethod
    def of(handle: Tensor) -> "Instance":
        """Returns the instance for which C++ holds `handle`."""
        instance: Instance = vars(handle)["instance"]
        return instance

    def follow_buffers(self) -> None:
        """Shares the buffers with C++ again, after a hook or `Module.to` may have assigned new tensors to them."""
        for key, shared in self.buffers.items():
            buffer = self.module.get_buffer(key)
            if buffer is None or (buffer.shape, buffer.dtype) != (shared.shape, shared.dtype):
                raise ValueError(
                    f"buffer '{key}' of adapter '{self.name}' must keep its shape and dtype, because it is saved; "
                    "register a cache with persistent=False"
                )
            shared.data = buffer.detach()

    def set_mode(self, training: bool) -> None:
        """Enters the modes that the constructor set, or asks for evaluation mode in the next hooks.

        `eval()` may derive state from the weights, as when loralib merges them. So it must follow their loading, and
        must be undone before the trainer changes or saves them.
        """
        self._is_trained, self._awaits_eval, self._seed = training, not training, None
        if training:
            self._enter_training()

    def _enter_training(self) -> None:
        self.module.train(True)
        for part in self._in_eval:
            part.training = False

    def enter_eval(self) -> None:
        """Enters evaluation mode now, and stays in it."""
        self.module.train(False)
        self._awaits_eval = False

    @contextlib.contextmanager
    def in_use(self) -> Iterator[None]:
        """Surrounds a hook, or a loss that may call the adapter's layers, with the mode that `set_mode` asked for."""
        if self._awaits_eval and is_training():
            self.module.train(False)
            yield
            self._enter_training()
        else:
            if self._awaits_eval:
                self.enter_eval()
            yield
        if not torch.is_inference_mode_enabled():  # Upscaling saves nothing.
            self.follow_buffers()

    def run(self, hook: str, *arguments: object) -> Tensor:
        """Calls one of the hooks."""
        if self._is_trained and self._seed != torch.initial_seed():  # The trainer seeds each micro-batch.
            self._seed = torch.initial_seed()
            seed_generators(stream=1)
        with self.in_use():
            result = getattr(self.module, hook)(*arguments)
        if not isinstance(result, Tensor):
            raise TypeError(f"{hook} of adapter '{self.name}' must return a tensor, not {type(result).__name__}")
        return result


@callback(
    "create_adapter(str name, str[] settings, Dict(str, int) dit)"
    " -> (Tensor, str[], Dict(str, Tensor), Dict(str, Tensor), Dict(str, str))"
)
def _create_adapter(
    name: str, sections: list[str], dit: dict[str, int]
) -> tuple[Tensor, list[str], Mapping[str, Tensor], Mapping[str, Tensor], dict[str, str]]:
    if is_training():
        seed_generators(stream=1)
    settings = AdapterSettings.from_json(sections)
    module = _ADAPTERS[name](settings, DitSizes(**dit))
    if not isinstance(module, Adapter):
        raise TypeError(f"adapter '{name}' must be derived from ov.Adapter, which {type(module).__name__} is not")
    instance = Instance(name, module)
    # A tensor keeps its attributes while C++ holds it, so the instance lives exactly as long as its C++ counterpart.
    handle = torch.empty(0)
    vars(handle)["instance"] = instance
    hooks = [hook for hook in _HOOKS if getattr(getattr(module, hook), "__func__", None) is not getattr(Adapter, hook)]
    return handle, hooks, dict(module.named_parameters()), instance.buffers, settings.values_read


@callback("borrow_generators() -> Tensor")
def _borrow_generators() -> Tensor:
    """Seeds `random` and NumPy for a check of an adapter, and returns a handle that holds their earlier states."""
    handle, numpy = torch.empty(0), sys.modules.get("numpy")
    vars(handle)["states"] = random.getstate(), numpy and numpy.random.get_state()
    seed_generators(stream=1)
    return handle


@callback("restore_generators(Tensor handle) -> ()")
def _restore_generators(handle: Tensor) -> None:
    of_random, of_numpy = vars(handle)["states"]
    random.setstate(of_random)
    if of_numpy:
        sys.modules["numpy"].random.set_state(of_numpy)


@callback("move_adapter(Tensor handle, Device device) -> ()")
def _move_adapter(handle: Tensor, device: torch.device) -> None:
    instance = Instance.of(handle)
    instance.module.to(device)
    instance.follow_buffers()


@callback("set_adapter_mode(Tensor handle, bool training) -> ()")
def _set_adapter_mode(handle: Tensor, training: bool) -> None:
    Instance.of(handle).set_mode(training)


@callback("adapter_latent(Tensor handle, str hook, Tensor latent, Tensor other) -> Tensor")
def _adapter_latent(handle: Tensor, hook: str, latent: Tensor, other: Tensor) -> Tensor:
    return Instance.of(handle).run(hook, latent, other)


@callback("adapter_tokens(Tensor handle, Tensor tokens, int block, int[] grid) -> Tensor")
def _adapter_tokens(handle: Tensor, tokens: Tensor, block: int, grid: list[int]) -> Tensor:
    return Instance.of(handle).run("after_block", tokens, block, TokenGrid(*grid))


@callback("adapter_bytes(Tensor handle, int[] grid, bool with_gradients) -> int")
def _adapter_bytes(handle: Tensor, grid: list[int], with_gradients: bool) -> int:
    return int(Instance.of(handle).module.activation_bytes(TokenGrid(*grid), with_gradients))
