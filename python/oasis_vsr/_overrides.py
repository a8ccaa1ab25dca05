"""Converts the `overrides` of `train` to the assignments "a.b=c" that the trainer reads."""

import json
import numbers
import os
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

Overrides = Sequence[str] | Mapping[str, Any]


def as_yaml(value: object, key: str) -> str:
    if value is None:
        return "null"
    if isinstance(value, bool):
        return "on" if value else "off"  # Unlike "false", this also suits keys such as optimizer.ema.
    if isinstance(value, numbers.Integral):
        return str(int(value))
    if isinstance(value, numbers.Real):
        return re.sub("inf|nan", r".\g<0>", repr(float(value)))
    if isinstance(value, str | os.PathLike):
        return json.dumps(os.fspath(value), ensure_ascii=False)
    if isinstance(value, Mapping):
        return "{" + ", ".join(f"{as_yaml(name, key)}: {as_yaml(item, key)}" for name, item in value.items()) + "}"
    if isinstance(value, Sequence):
        return "[" + ", ".join(as_yaml(item, key) for item in value) + "]"
    raise TypeError(f"overrides: {key} must be a number, bool, str, path, list or dict, not {type(value).__name__}")


def is_section(value: object) -> bool:
    """Whether `value` is a mapping whose keys can be parts of a dotted key."""
    return isinstance(value, Mapping) and all(isinstance(key, str) and key.isidentifier() for key in value)


def _flatten(overrides: Mapping[str, Any], prefix: str = "") -> Iterator[str]:
    for name, value in overrides.items():
        key = f"{prefix}{name}"
        if is_section(value):
            yield from _flatten(value, f"{key}.")
        else:
            yield f"{key}={as_yaml(value, key)}"


def assignments(overrides: Overrides) -> list[str]:
    """Returns one assignment for each value, so that a nested mapping keeps the other keys of its section."""
    if isinstance(overrides, str):
        raise TypeError(f"overrides must be a dict or a list of strings, such as [{overrides!r}]")
    return list(_flatten(overrides) if isinstance(overrides, Mapping) else overrides)
