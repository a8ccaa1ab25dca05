"""Carries the other values of a mapping item, such as a mask or a path, from the dataset to the losses."""

import contextlib
import io
from collections.abc import Callable, Iterator, Mapping
from typing import Any, NamedTuple

import torch
from torch import Tensor

Values = dict[Any, Any]
_STAYS_IN_WORKER = "cannot leave its worker; give a plain value, or set data.workers=0"


class _Lost(NamedTuple):
    """Takes the place of a value that could not be carried. Only a loss that reads it fails."""

    reason: str


def _converted(values: Mapping[Any, Any], convert: Callable[[Any], Any], problem: str) -> Values:
    """Converts all values but the clips. One that fails is lost, with `problem` as its reason."""
    result = {}
    for key in values:
        if key in ("gt", "lq"):
            continue
        try:
            value = values[key]
            result[key] = value if isinstance(value, _Lost) else convert(value)
        except Exception as error:
            result[key] = _Lost(f"{problem} ({type(error).__name__}: {error})")
    return result


def _is_array(value: Any) -> bool:
    return any(kind.__name__ == "ndarray" for kind in type(value).__mro__)  # NumPy is optional.


def _copy(value: Any) -> Any:
    if isinstance(value, Tensor):
        return value.detach().clone()
    return torch.from_numpy(value.copy()) if _is_array(value) else value


def other_values(item: Any) -> Values:
    """Returns an item's values other than its clips. Tensors and arrays are copied, as the dataset may reuse them."""
    return _converted(item, _copy, "cannot become a tensor") if isinstance(item, Mapping) else {}


def _to_bytes(value: Any) -> bytes:
    file = io.BytesIO()
    torch.save(value, file)  # Plain pickle cannot restore a tensor of uint16, such as a depth map.
    return file.getvalue()


def pickled(values: Values) -> Values:
    """Prepares values to leave a worker."""
    return _converted(values, _to_bytes, _STAYS_IN_WORKER)


def unpickled(values: Values) -> Values:
    return _converted(values, lambda data: torch.load(io.BytesIO(data), weights_only=False), _STAYS_IN_WORKER)


def key_of_lq_clip(item: Any, hq: Tensor, scale: int) -> str | None:
    """If a mapping lacks `lq`, returns the quoted key of a clip that has the size that `lq` would have."""
    if not isinstance(item, Mapping) or "lq" in item:
        return None
    shape = (*hq.shape[:-2], *(side // scale for side in hq.shape[-2:]))
    for key in item:
        with contextlib.suppress(Exception):  # A lazy mapping may fail to load a value that nobody needs.
            if key != "gt" and getattr(item[key], "shape", None) == shape:
                return repr(key)
    return None


class Extra(Mapping[str, Any]):
    """`LossInputs.extra`. It stacks the values of a key when the loss first reads them."""

    def __init__(self, items: list[tuple[int, Values]], device: torch.device) -> None:
        """`items` has the index and the other values of each item of the micro-batch."""
        self._items, self._device = items, device
        self._keys = dict.fromkeys(key for _, values in items for key in values)
        self._batched: Values = {}

    def __iter__(self) -> Iterator[str]:
        return iter(self._keys)

    def __len__(self) -> int:
        return len(self._keys)

    def __contains__(self, key: object) -> bool:
        return key in self._keys

    def __getitem__(self, key: str) -> Any:
        if key not in self._keys:
            advice = "it holds the keys of a dataset's mapping items, other than 'gt' and 'lq'"
            raise KeyError(f"inputs.extra has {list(self)}, but not {key!r}: {advice}")
        if key not in self._batched:
            self._batched[key] = self._batch(key)
        return self._batched[key]

    def _batch(self, key: str) -> Any:
        for index, values in self._items:
            value = values.get(key, _Lost("is missing; give all items the same keys, or set batch.micro to 1"))
            if isinstance(value, _Lost):
                raise ValueError(f"item {index} of the dataset: {key!r} {value.reason}")
        column = [values[key] for _, values in self._items]
        kinds = [f"has the shape {list(x.shape)}" if isinstance(x, Tensor) else "is no tensor" for x in column]
        if len(set(kinds)) > 1:
            found = ", and ".join(f"{kind} in item {i}" for kind, (i, _) in zip(kinds, self._items, strict=True))
            raise ValueError(
                f"{key!r} cannot be stacked: it {found} of the dataset. Give it one shape, or set batch.micro to 1"
            )
        return torch.stack([x.to(self._device) for x in column]) if isinstance(column[0], Tensor) else column


class Pending:
    """The other values of the samples that are loaded ahead or in use, by the samples' numbers in the run."""

    def __init__(self) -> None:
        self._items: dict[int, tuple[int, Values]] = {}

    def add(self, uid: int, index: int, values: Values) -> None:
        self._items[uid] = index, values

    def extra(self, uids: list[int], device: torch.device) -> Extra:
        """Returns the values of a micro-batch, and frees those of earlier ones."""
        for uid in list(self._items):  # a copy, since the loader's threads add items
            if uid < uids[0]:
                del self._items[uid]
        return Extra([self._items[uid] for uid in uids], device)
