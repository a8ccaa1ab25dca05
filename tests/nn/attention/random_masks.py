"""Prints seeded random mask expressions with Python's own verdict on a grid.

Usage: random_masks.py SEED COUNT FRAMES ROWS COLUMNS
Each line is an expression, a tab, and "zero" (a division by zero) or one digit per (query, key) pair.
"""

import itertools
import random
import sys

OFFSETS = ["dt", "dy", "dx", "T", "H", "W"]
COORDINATES = ["qt", "qy", "qx", "kt", "ky", "kx"]


def integer(names: list[str], depth: int) -> str:
    """Returns a random integer expression, mostly without parentheses, so that precedence is tested too."""
    if depth == 0:
        return random.choice([*names, str(random.randrange(6))])
    a, b = integer(names, depth - 1), integer(names, random.randrange(depth))
    divisor = random.choice(["2", "3", "-2", "-3", f"(abs({b}) + 1)", b])
    return random.choice([
        f"{a} + {b}", f"{a} - {b}", f"{a} * {b}", f"-{a}", f"+{a}", f"({a})", f"{a} // {divisor}", f"{a} % {divisor}",
        f"({a}) % {divisor}", f"abs({a})", f"min({a}, {b})", f"max({a}, {b}, 1)", f"({condition(names, depth - 1)})",
    ])


def condition(names: list[str], depth: int) -> str:
    if depth > 0 and random.random() < 0.6:
        a, b = condition(names, depth - 1), condition(names, depth - 1)
        return random.choice([f"{a} and {b}", f"{a} or {b}", f"not {a}", f"({a} or {b}) and {b}"])
    text = integer(names, depth)
    for _ in range(random.choice([0, 1, 1, 1, 2])):
        text += f" {random.choice(['<', '<=', '>', '>=', '==', '!='])} {integer(names, depth)}"
    return text


def verdict(text: str, grid: list[int]) -> str:
    mask = eval(f"lambda qt, qy, qx, kt, ky, kx, dt, dy, dx, T, H, W: {text}")
    pairs = itertools.product(itertools.product(*map(range, grid)), repeat=2)
    try:
        return "".join("01"[bool(mask(*q, *k, k[0] - q[0], k[1] - q[1], k[2] - q[2], *grid))] for q, k in pairs)
    except ZeroDivisionError:
        return "zero"


seed, count, *grid = map(int, sys.argv[1:])
random.seed(seed)
for i in range(count):
    text = condition(OFFSETS + COORDINATES * (i % 2), 2)
    print(text, verdict(text, grid), sep="\t")
