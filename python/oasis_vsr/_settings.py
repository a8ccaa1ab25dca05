"""The section `custom:` of a training configuration, as a mapping that notices unread keys."""

import difflib
import json
from collections.abc import Iterator, Mapping
from typing import Any


class Settings(Mapping[Any, Any]):
    """A read-only mapping that records which of its keys were asked for. Nested mappings do so too."""

    def __init__(self, values: dict[str | int, Any], path: str = "custom") -> None:
        self._path = path
        self._asked: set[object] = set()
        self._values = {
            key: Settings(value, f"{path}.{key}") if isinstance(value, dict) else value for key, value in values.items()
        }

    @classmethod
    def from_json(cls, text: str) -> "Settings":
        """Reads the trainer's JSON, in which each key is itself the JSON of a string or an integer."""
        return cls(json.loads(text, object_pairs_hook=lambda pairs: {json.loads(key): value for key, value in pairs}))

    def __getitem__(self, key: str | int) -> Any:
        self._asked.add(key)
        if key not in self._values:
            raise KeyError(f"the configuration has no {self._path}.{key}")
        return self._values[key]

    def __iter__(self) -> Iterator[str | int]:
        self._asked.update(self._values)
        return iter(self._values)

    def __len__(self) -> int:
        return len(self._values)

    def __repr__(self) -> str:
        return repr(self._values)

    def unread(self) -> Iterator[str]:
        """Yields an error message for each key that nothing has asked for."""
        for key, value in self._values.items():
            if key not in self._asked:
                absent = [name for name in self._asked - self._values.keys() if isinstance(name, str)]
                near = difflib.get_close_matches(str(key), absent, n=1)
                advice = f"did you mean '{near[0]}'?" if near else "read it in `losses` or `dataset`, or remove it"
                yield f"unknown key '{self._path}.{key}', which your code has not read; {advice}"
            elif isinstance(value, Settings):
                yield from value.unread()
