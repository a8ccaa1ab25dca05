"""Identifies a user's code, so that stored results of two versions of it are not mixed."""

import contextlib
import dis
import functools
import hashlib
import inspect
import json
import os
import secrets
import sys
import tokenize
from collections.abc import Callable, Iterator
from pathlib import Path
from types import CodeType, FunctionType


def _global_names(code: CodeType) -> Iterator[str]:
    """Yields the global variables that `code` reads, also in its comprehensions and inner functions."""
    yield from (step.argval for step in dis.get_instructions(code) if step.opname == "LOAD_GLOBAL")
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _global_names(constant)


def _outer_variables(function: FunctionType) -> dict[str, object]:
    """Returns the variables that `function` reads from its module or from an enclosing function."""
    values = {name: function.__globals__.get(name) for name in _global_names(function.__code__)}
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with contextlib.suppress(ValueError):  # The variable has no value yet.
            values[name] = cell.cell_contents
    return values


def _is_constant(value: object) -> bool:
    if isinstance(value, tuple):
        return all(map(_is_constant, value))
    if isinstance(value, str):
        return not os.path.isabs(value)  # Such a path changes when a folder is moved.
    return isinstance(value, int | float)


def source_hash(function: Callable[..., object]) -> str:
    """Hashes the source of a function, or of a callable object's class. Returns "" if Python cannot supply it.

    A function's constants count as part of its source: the numbers, strings and tuples of them that it reads from
    outer variables, such as `SIGMA = 0.1`, or that are its default arguments or come from `functools.partial`. Absolute
    paths are left out.
    """
    values: dict[str, object] = {}
    if isinstance(function, functools.partial):
        values = {f"argument {key}": value for key, value in (*enumerate(function.args), *function.keywords.items())}
        function = function.func
    function = inspect.unwrap(function)
    try:
        source = inspect.getsource(function if inspect.isroutine(function) else type(function))
    except (OSError, TypeError, SyntaxError, tokenize.TokenError):
        return ""
    if isinstance(function, FunctionType):
        defaults = *enumerate(function.__defaults__ or ()), *(function.__kwdefaults__ or {}).items()
        values |= _outer_variables(function) | {f"default {key}": value for key, value in defaults}
    constants = {name: value for name, value in values.items() if _is_constant(value)}
    return hashlib.sha256(json.dumps([source, constants], sort_keys=True).encode()).hexdigest()


def _file_hash(definition: Callable[..., object]) -> str:
    """Hashes the file that defines a class, a function, or a callable object's class.

    Without a file, as in a notebook, it returns a random value, which matches no stored hash.
    """
    while isinstance(definition, functools.partial):
        definition = definition.func
    if not inspect.isclass(definition):
        definition = inspect.unwrap(definition) if inspect.isroutine(definition) else type(definition)
    try:
        return hashlib.sha256(Path(inspect.getfile(definition)).read_bytes()).hexdigest()
    except (OSError, TypeError):
        return secrets.token_hex(32)


def registration_hash(*definitions: Callable[..., object]) -> str:
    """Hashes the files of `definitions`, and the file that calls the `register_*` function that calls this one.

    That file counts because it holds the arguments of an object, a closure or a `partial`.
    """
    caller = Path(sys._getframe(2).f_code.co_filename)
    arguments = caller.read_bytes() if caller.is_file() else secrets.token_bytes()
    return hashlib.sha256(arguments + "".join(sorted(set(map(_file_hash, definitions)))).encode()).hexdigest()
