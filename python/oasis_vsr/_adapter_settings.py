"""The section `adapter:` of a configuration, as a mapping that records what a model must store of it."""

import json
from collections.abc import Iterator, Mapping
from typing import Any

from ._overrides import as_yaml, is_section


def _is_plain(value: object) -> bool:
    """Whether `value` is a number, a bool, a string, or a list or tuple of those."""
    if isinstance(value, list | tuple):
        return all(map(_is_plain, value))
    return type(value) in (bool, int, float, str)


class AdapterSettings(Mapping[str, Any]):
    """A read-only view of several sections, of which the first that has a key gives its value.

    Attributes:
        values_read: The YAML of each value that was read, including the defaults of `get`, by its dotted key.
    """

    def __init__(self, sections: list[Mapping[str, Any]], values_read: dict[str, str], prefix: str = "") -> None:
        self._sections, self.values_read, self._prefix = sections, values_read, prefix

    @classmethod
    def from_json(cls, sections: list[str]) -> "AdapterSettings":
        """Reads the library's JSON, in which each key is itself the JSON of a string or an integer."""
        decoder = json.JSONDecoder(object_pairs_hook=lambda pairs: {json.loads(key): value for key, value in pairs})
        values = (decoder.decode(section) for section in sections)
        return cls([{key: value for key, value in section.items() if key != "name"} for section in values], {})

    def _read(self, key: str, *default: Any) -> Any:
        values, path = [*(section[key] for section in self._sections if key in section), *default], self._prefix + key
        if not values:
            raise KeyError(f"the configuration has no adapter.{path}")
        value, is_given = values[0], len(values) > len(default)
        if is_section(value):
            if is_given and not value:
                self.values_read[path] = "{}"
            return AdapterSettings(list(filter(is_section, values)), self.values_read, f"{path}.")
        if is_given or _is_plain(value):  # A default such as a class or a Path is part of the code, and is not stored.
            self.values_read[path] = as_yaml(value, path)
        return value

    def __getitem__(self, key: str) -> Any:
        return self._read(key)

    def get(self, key: str, default: Any = None) -> Any:
        return self._read(key, default)

    def __iter__(self) -> Iterator[str]:
        return iter({key: None for section in self._sections for key in section})

    def __len__(self) -> int:
        return sum(1 for _ in self)

    def __repr__(self) -> str:
        return repr({key: value for section in reversed(self._sections) for key, value in section.items()})
