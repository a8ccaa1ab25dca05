"""What camera footage lacks: flat colours, cartoon shapes, text, cuts and flashes."""

from __future__ import annotations

import string
from collections.abc import Callable

import cv2
import numpy as np
from footage import FRAMES, SIDE
from numpy.random import Generator

Colour = list[float]
Palette = Callable[[], Colour]
Painter = Callable[[np.ndarray, np.ndarray], None]  # It draws into a frame, at a position.

FONTS = [cv2.FontFace("sans"), cv2.FontFace("sans"), cv2.FontFace("italic")]
LETTERS = list(string.ascii_lowercase * 3 + string.ascii_uppercase + string.digits + " " * 16 + ".,:-")
SUBPIXEL_BITS = 4


def make_palette(rng: Generator) -> Palette:
    """Colours come from the whole RGB cube, often from its surface, or lie close together."""
    is_grey, is_faint, base = rng.random() < 0.15, rng.random() < 0.25, rng.uniform(0, 255, 3)

    def colour() -> Colour:
        rgb = rng.normal(base, 20) if is_faint else rng.uniform(-60, 315, 3)
        if is_grey or (not is_faint and rng.random() < 0.25):
            rgb[1:] = rgb[0]
        return rgb.clip(0, 255).tolist()

    return colour


def text_painter(palette: Palette, rng: Generator) -> Painter:
    text, font = "".join(rng.choice(LETTERS, rng.integers(3, 18))), FONTS[rng.integers(len(FONTS))]
    size, weight, colour = int(rng.uniform(30, 90)), int(rng.choice([300, 400, 400, 500, 700])), palette()
    border = [(-3, -3), (-3, 3), (3, -3), (3, 3)] if rng.random() < 0.25 else []

    def paint(frame: np.ndarray, at: np.ndarray) -> None:
        x, y = int(at[0]) - size * len(text) // 4, int(at[1])
        for dx, dy in border:
            cv2.putText(frame, text, (x + dx, y + dy), (0, 0, 0), font, size, weight)
        cv2.putText(frame, text, (x, y), colour, font, size, weight)

    return paint


def box_painter(radius: float, palette: Palette, rng: Generator) -> Painter:
    """Screen content has edges that fall exactly between LQ pixels."""
    extent, colour, border = 4 * rng.integers(1, radius // 2 + 2, 2), palette(), palette()
    inset = rng.choice([0, 0, 4])

    def paint(frame: np.ndarray, at: np.ndarray) -> None:
        corner = ((at - extent / 2) // 4 * 4).astype(int)
        cv2.rectangle(frame, corner, corner + extent - 1, border, cv2.FILLED)
        cv2.rectangle(frame, corner + inset, corner + extent - 1 - inset, colour, cv2.FILLED)

    return paint


def shape_painter(radius: float, palette: Palette, rng: Generator) -> Painter:
    """Draws a polygon or an ellipse: filled, outlined, or both as in a cartoon."""
    angles = np.sort(rng.uniform(0, 2 * np.pi, rng.integers(3, 6)))
    if rng.random() < 0.45:
        angles = np.linspace(0, 2 * np.pi, 48, endpoint=False)
    outline = radius * np.column_stack([np.cos(angles), np.sin(angles)]) @ (np.eye(2) + rng.normal(0, 0.25, (2, 2)))
    style, fill, width = rng.choice(["fill", "fill", "line", "both"]), palette(), int(rng.integers(2, 8))
    ink = palette() if style == "line" else [rng.uniform(0, 50)] * 3

    def paint(frame: np.ndarray, at: np.ndarray) -> None:
        points = ((at + outline) * 2**SUBPIXEL_BITS).astype(np.int32)
        if style != "line":
            cv2.fillConvexPoly(frame, points, fill, cv2.LINE_AA, SUBPIXEL_BITS)
        if style != "fill":
            cv2.polylines(frame, [points], True, ink, width, cv2.LINE_AA, SUBPIXEL_BITS)

    return paint


def draw_items(clip: np.ndarray, count: int, rng: Generator) -> np.ndarray:
    """Draws shapes and text, the largest first. Some move on their own, and some appear, vanish or blink."""
    palette, text_fraction = make_palette(rng), rng.choice([0.1, 0.3, 0.8] if count < 20 else [0.05])
    pan = rng.normal(0, rng.choice([0, 0, 1, 4]), 2)
    changing_fraction = rng.choice([0, 0.2, 0.6] if count < 20 else [0, 0.1])
    for radius in np.sort(8 * 16 ** (rng.random(count) ** 1.3))[::-1]:
        if rng.random() < text_fraction:
            paint = text_painter(palette, rng)
        else:
            paint = (box_painter if rng.random() < 0.3 else shape_painter)(radius, palette, rng)
        centre, velocity = rng.uniform(0, SIDE, 2), pan + rng.normal(0, rng.choice([0, 0, 0, 2, 6, 20]), 2)
        times = np.arange(FRAMES)
        if rng.random() < changing_fraction:
            period = rng.choice([2, 4, 8, 2 * FRAMES, 2 * FRAMES])
            times = times[(times + rng.integers(period)) % period < period / 2]
        for t in times:
            paint(clip[t], centre + velocity * (t - FRAMES // 2))
    return clip


def draw_subtitles(clips: list[np.ndarray], rng: Generator) -> None:
    """Draws the same standing lines of text on each clip. Each line appears or vanishes at a random frame."""
    for y in rng.uniform(0, SIDE / 3) + np.arange(3) * SIDE / 3:
        paint = text_painter(make_palette(rng), rng)
        times = np.split(np.arange(FRAMES), [rng.integers(1, FRAMES)])[rng.integers(2)]
        for clip in clips:
            for t in times:
                paint(clip[t], np.array([SIDE / 2, y]))


def drawn_clip(rng: Generator) -> np.ndarray:
    """Draws items on a flat or shaded background."""
    shade = (np.mgrid[:SIDE, :SIDE].T - SIDE / 2) @ rng.normal(0, rng.choice([0, 0, 0.05, 0.3]), (2, 1))
    background = (shade + make_palette(rng)()).round().clip(0, 255).astype(np.uint8)
    return draw_items(np.stack([background] * FRAMES), rng.choice([0, 2, 4, 8, 8, 16, 40, 100]), rng)


def edit(clip: np.ndarray, other_clip: Callable[[], np.ndarray], rng: Generator) -> np.ndarray:
    """Changes some clips in ways that a temporal filter must not smear."""
    kind, t = rng.integers(24), rng.integers(1, FRAMES)
    if kind < 2:  # a cut
        clip[t:] = other_clip()[t:]
    elif kind == 2:  # a single foreign frame
        clip[t] = other_clip()[t]
    elif kind == 3:  # a white, black or coloured flash
        clip[t] = [255, 0, make_palette(rng)()][rng.integers(3)]
    elif kind < 6:  # animation on twos or threes
        hold = rng.integers(2, 4)
        clip = clip[(np.arange(FRAMES) + t % hold) // hold * hold % FRAMES]
    elif kind == 6:  # a fade or a flickering light
        gains = np.linspace(*rng.uniform(0, 1, 2), FRAMES) if rng.random() < 0.5 else rng.uniform(0.7, 1, FRAMES)
        clip = np.stack([cv2.convertScaleAbs(frame, alpha=gain) for frame, gain in zip(clip, gains)])
    elif kind == 7:  # a letterbox
        clip[:, : rng.integers(32, SIDE // 2)] = 0
    return clip
