"""The network of an OASIS model folder as a `torch.nn.Module`."""

import os
import warnings
from typing import Any

import torch
from torch import Tensor, nn
from torch.utils.hooks import RemovableHandle

from ._adapter import Instance
from ._library import StrPath, call, check_tensors, tied_to

_MODULE_STATE = vars(nn.Module())
# The dictionaries in which every module keeps its submodules, parameters, buffers and hooks.
_TABLES = [name for name, value in _MODULE_STATE.items() if isinstance(value, dict)]
# The attributes that a copy of a network creates for itself.
_NOT_COPIED = {*_TABLES, "_native", "_shared", "_hook_warning", "_adapter", "_loaded"}


def _entries(module: nn.Module) -> dict[tuple[str, Any], Any]:
    """Returns a module's own submodules, parameters, buffers and hooks, by their table and key."""
    return {(table, key): value for table in _TABLES for key, value in vars(module)[table].items()}


class _HookWarning:
    """Warns once for a whole network, since tools such as torchinfo register a hook on every submodule."""

    was_given = False

    def give(self) -> None:
        if not self.was_given:
            self.was_given = True
            warnings.warn(
                "forward hooks on the submodules of an OASIS network never fire, because C++ runs its layers. Call "
                "project, restore and decode for the latents, or export the DiT to diffusers and hook that",
                stacklevel=3,
            )


class Part(nn.Module):
    """A submodule of a `Network`. It holds parameters, and is never called."""

    def __init__(self, warning: _HookWarning) -> None:
        super().__init__()
        self._hook_warning = warning

    def register_forward_hook(self, *arguments: Any, **options: Any) -> RemovableHandle:
        self._hook_warning.give()
        return super().register_forward_hook(*arguments, **options)

    def register_forward_pre_hook(self, *arguments: Any, **options: Any) -> RemovableHandle:
        self._hook_warning.give()
        return super().register_forward_pre_hook(*arguments, **options)


class Network(nn.Module):
    """The projector, DiT and decoder of a model, with its head map, timestep and prompt. `load` makes one.

    It runs whole clips, without tiles. All parameters are trainable, except those of a frozen VAE decoder. Under
    autocast, the DiT computes in the lower precision. The submodules `projector`, `dit` and `decoder` only hold
    parameters, which C++ shares: change them in place, as optimizers, `load_state_dict` and `to` do.

    If the model has an adapter, the submodule `adapter` is an instance of your class. It starts in evaluation mode,
    and the parameters that its constructor freezes stay frozen.
    """

    projector: nn.Module
    dit: nn.Module
    decoder: nn.Module

    def __init__(
        self,
        model: StrPath,
        device: torch.device | str = "cpu",
        dtype: torch.dtype = torch.float32,
        allow_edited_adapter: bool = False,
    ) -> None:
        super().__init__()
        if torch.device(device).type == "cuda" and torch.cuda.is_available():
            # This applies any earlier torch.manual_seed, which the check of an adapter would otherwise undo.
            torch.cuda.init()  # type: ignore[no-untyped-call]
        self._native = call(
            torch.classes.oasis.Network, os.fspath(model), torch.device(device), dtype, allow_edited_adapter
        )
        self._allows_edited_adapter = allow_edited_adapter
        self._shared: dict[str, Tensor] = self._native.parameters()
        self._hook_warning = _HookWarning()
        for name, tensor in self._shared.items():
            if not name.startswith("adapter."):
                self._share(name, tensor)
        handle = self._native.adapter()
        self._adapter = None if handle is None else Instance.of(handle)
        if self._adapter:
            self._adapter.enter_eval()
            self.adapter = self._adapter.module
        self.requires_grad_(True)
        for parameter in self._adapter.frozen if self._adapter else ():
            parameter.requires_grad_(False)
        self.decoder.requires_grad_(not self._native.has_vae())
        self._loaded = {name: _entries(module) for name, module in self.named_modules()}

    def forward(self, lq: Tensor) -> Tensor:
        """Upscales `[batch, 3, 4n+1, h, w]` in [-1, 1] to `[batch, 3, 4n+1, 4h, 4w]`, without clamping.

        h and w must be multiples of 4.
        """
        return self.decode(self.restore(self.project(lq)), lq)

    def project(self, lq: Tensor) -> Tensor:
        """The latent `[batch, channels, n+1, h/2, w/2]` of the low-quality frames."""
        return self._run("project", lq=lq)

    def restore(self, latent: Tensor) -> Tensor:
        """One diffusion step: `latent - sigma * dit(latent)`."""
        return self._run("restore", latent=latent)

    def decode(self, latent: Tensor, lq: Tensor) -> Tensor:
        """The frames of a restored latent. A conditional decoder also reads `lq`."""
        return self._run("decode", latent=latent, lq=lq)

    def save(self, folder: StrPath) -> None:
        """Writes a new model folder, which `load`, `upscale` and all programs read.

        It raises ValueError if you have added parameters that are not part of an `Adapter`.
        """
        self._check_sharing()
        saved = set(self._shared.values())
        if added := [name for name, parameter in self.named_parameters() if parameter not in saved]:
            raise ValueError(
                f"a model folder cannot hold the added parameters {', '.join(added[:3])}{', ...' * (len(added) > 3)}: "
                "use torch.save(network.state_dict(), ...), or keep your layers in an ov.Adapter"
            )
        if not self._adapter:
            self._native.save(os.fspath(folder))
            return
        # Models store an adapter as it is in training mode, since `eval()` may merge weights.
        modes = self._modes()
        self.adapter.train()
        try:
            self._adapter.follow_buffers()
            self._native.save(os.fspath(folder))
        finally:
            self._set_modes(modes)

    def _modes(self) -> dict[str, bool]:
        return {name: module.training for name, module in self.named_modules()}

    def _set_modes(self, modes: dict[str, bool]) -> None:
        if self._adapter:
            self.adapter.train(modes.get("adapter", self.training))
        for name, module in self.named_modules():
            module.training = modes.get(name, self.training)

    def _additions(self) -> dict[str, tuple[dict[tuple[str, Any], Any], dict[str, Any]]]:
        """Returns, for each module that was loaded, the `_entries` that were set since, and its attributes."""
        additions = {}
        for name, module in self.named_modules(remove_duplicate=False):
            if (loaded := self._loaded.get(name)) is None:
                continue
            entries = {key: new for key, new in _entries(module).items() if key not in loaded or loaded[key] is not new}
            state = nn.Module.__getstate__(module)  # type: ignore[no-untyped-call]
            # An adapter's own attributes may hold activations, or functions that refer to the original.
            if not isinstance(module, Network | Part):
                state = {key: value for key, value in state.items() if key in _MODULE_STATE}
            additions[name] = entries, {key: value for key, value in state.items() if key not in _NOT_COPIED}
        return additions

    def __getstate__(self) -> dict[str, Any]:
        """Supports `copy.deepcopy` and pickle. The copy reloads the model folder or checkpoint, which must exist.

        It keeps the layers, buffers, hooks and attributes that you have added. An adapter is constructed again, so its
        plain attributes have the constructor's values.
        """
        return {
            "folder": self._native.folder(),
            "allow_edited_adapter": self._allows_edited_adapter,
            "parameters": dict(self.named_parameters(remove_duplicate=False)),
            "buffers": dict(self.named_buffers(remove_duplicate=False)),
            "training": self.training,
            "modes": self._modes(),
            "additions": self._additions(),
        }

    def __setstate__(self, state: dict[str, Any]) -> None:
        Network.__init__(self, state["folder"], allow_edited_adapter=state.get("allow_edited_adapter", False))
        self.training = state["training"]
        modes = state.get("modes", {})  # A pickle of 0.15.0 has none.
        self._set_modes(modes)  # A change of mode may alter the weights, so it must precede their assignment.
        for name, (entries, attributes) in state.get("additions", {}).items():  # A pickle of 0.16.0 has none.
            module = self.get_submodule(name)
            vars(module).update(attributes)
            for (table, key), value in entries.items():
                vars(module).pop(key, None)  # A placeholder such as `self.head = None` would hide the entry.
                vars(module)[table][key] = value
        self._take_parameters(state["parameters"])
        for name, buffer in self.named_buffers():
            buffer.data = state["buffers"][name]
        self._set_modes(modes)  # This renews what `eval()` caches.

    def _take_parameters(self, values: dict[str, Tensor]) -> None:
        """Gives the parameters that C++ shares these values, and ties added layers to them as in the original."""
        shared = {values[name]: tensor for name, tensor in self._shared.items()}
        for value, tensor in shared.items():
            tensor.data = value.data
            tensor.requires_grad_(value.requires_grad)
        for module in self.modules():
            for key, parameter in list(module._parameters.items()):
                if parameter in shared and shared[parameter] is not parameter:
                    setattr(module, key, shared[parameter])

    def _share(self, name: str, tensor: Tensor) -> None:
        *path, leaf = name.split(".")
        module: nn.Module = self
        for part in path:
            if part not in module._modules:
                module.add_module(part, Part(self._hook_warning))
            module = module.get_submodule(part)
        tensor.__class__ = nn.Parameter  # nn.Parameter(tensor) would be a new leaf, which C++ does not compute with
        assert isinstance(tensor, nn.Parameter)
        module.register_parameter(leaf, tensor)

    def _check_sharing(self) -> None:
        parameters = dict(self.named_parameters(remove_duplicate=False))
        for name, tensor in self._shared.items():
            if parameters.get(name) is not tensor:
                raise RuntimeError(f"the parameter {name} was replaced; change it in place, for example with copy_")

    def _run(self, step: str, **tensors: Tensor) -> Tensor:
        check_tensors(**tensors)
        self._check_sharing()
        return tied_to(self._native, call(getattr(self._native, step), *tensors.values()))


def load(
    model: StrPath,
    *,
    device: torch.device | str = "cpu",
    dtype: torch.dtype = torch.float32,
    allow_edited_adapter: bool = False,
) -> Network:
    """Loads an OASIS model for training or inspection, with its EMA weights if it has them.

    Args:
        model: A model folder, run, checkpoint, or a name such as `"oasis-tiny"`. For other families, use `upscale`.
        device: The device of the parameters.
        dtype: The dtype of the DiT's and the decoder's parameters.
        allow_edited_adapter: Loads a model whose adapter's code has changed since it was saved, instead of raising
            ValueError.
    """
    return Network(model, device, dtype, allow_edited_adapter)
