"""Writes the files of oasis-small-v2's recipe that no program writes: start model, packed samples and final model."""

from __future__ import annotations

import argparse
import shutil
from pathlib import Path

import cv2
import numpy as np
import safetensors
import yaml  # type: ignore[import-untyped]
from degradations import degrade
from footage import Footage
from numpy.random import Generator
from safetensors.numpy import save_file
from synthetic import draw_items, draw_subtitles, drawn_clip, edit

SAMPLES_PER_SHARD = 64


def read_weights(path: Path) -> dict[str, np.ndarray]:
    """Returns float32 arrays. NumPy has no bfloat16, which is the upper half of a float32."""
    weights = {}
    for name, tensor in safetensors.deserialize(path.read_bytes()):
        if tensor["dtype"] == "BF16":
            bits = np.frombuffer(tensor["data"], np.uint16).astype(np.uint32) << 16
        else:
            bits = np.frombuffer(tensor["data"], np.uint32)
        weights[name] = bits.view(np.float32).reshape(tensor["shape"]).copy()
    return weights


def latent_basis(latent_std: list[float]) -> np.ndarray:
    """Returns the rescaler's map from a latent to 2x2 pixels of four frames, as in rescaler.cpp."""
    rows = np.array([[1.0, 1, 1], [1, 0, -1], [1, -2, 1]])
    for _ in range(4):
        rows = np.kron(rows, [[1, 1], [1, -1]])
    return rows / np.linalg.norm(rows, axis=1, keepdims=True) * np.array(latent_std)[:, None]


def write_start(source: Path, out: Path) -> None:
    """Copies a model in float32, with a projector that is the exact inverse of the decoder's basis."""
    about = yaml.safe_load((source / "model.yaml").read_text())
    parts = {name: read_weights(source / f"{name}.safetensors") for name in ("projector", "dit", "decoder", "vae_encoder")}
    projector, dit, encoder = parts["projector"], parts["dit"], parts["vae_encoder"]
    basis, embedding = latent_basis(about["latent"]["std"]), dit["patch_embedding.weight"]
    # The patch embedding absorbs the old projector, so the DiT sees the same tokens as before.
    dit["patch_embedding.bias"] += np.einsum("octyx,c->o", embedding, projector["proj.bias"])
    embedding[:] = np.einsum("octyx,cd->odtyx", embedding, projector["proj.weight"] @ basis.T)
    projector["proj.weight"][:], projector["proj.bias"][:] = np.linalg.inv(basis).T, 0
    # Without the encoder's residual, the target latent stands for the HQ frames downscaled by bicubic.
    encoder["head.weight"][:], encoder["head.bias"][:] = 0, 0

    out.mkdir(parents=True, exist_ok=True)
    for name, weights in parts.items():
        save_file(weights, out / f"{name}.safetensors")
    shutil.copyfile(source / "head_map.yaml", out / "head_map.yaml")
    (out / "model.yaml").write_text(yaml.safe_dump(about | {"precision": "fp32"}, sort_keys=False, default_flow_style=None))


def write_softened(source: Path, out: Path, strength: float) -> None:
    """Copies a model, and scales what its decoder adds to bicubic upscaling."""
    shutil.copytree(source, out, dirs_exist_ok=True)
    decoder = read_weights(source / "decoder.safetensors")
    decoder["head.weight"] *= strength
    decoder["head.bias"] *= strength
    save_file(decoder, out / "decoder.safetensors")


def steepen_edges(clip: np.ndarray, strength: float) -> np.ndarray:
    """Applies an unsharp mask, and removes most of its halo: the overshoot beyond a pixel's neighbours."""
    neighbours, frames = np.ones((5, 5), np.uint8), []
    for frame in clip:
        sharp = cv2.addWeighted(frame, 1 + strength, cv2.GaussianBlur(frame, (0, 0), 2), -strength, 0)
        limited = sharp.clip(cv2.erode(frame, neighbours), cv2.dilate(frame, neighbours))
        frames.append(cv2.addWeighted(limited, 0.65, sharp, 0.35, 0))
    return np.stack(frames)


def make_pair(footage: Footage, crispness: float, subtitles: float, blur_scale: float,
              rng: Generator) -> tuple[np.ndarray, np.ndarray]:
    """Returns an HQ clip and its LQ frames. A quarter are drawn, and a tenth have drawings on real footage."""
    kind = rng.choice(["real", "overlaid", "drawn"], p=[0.65, 0.1, 0.25])

    def scene() -> np.ndarray:
        if kind == "drawn":
            return drawn_clip(rng)
        clip = footage.clip(rng)
        return draw_items(clip, rng.integers(1, 7), rng) if kind == "overlaid" else clip

    hq = edit(scene(), scene, rng)
    is_screen_content = kind != "real" and rng.random() < 0.4
    blur = 0 if is_screen_content else rng.choice([0, 0, 1, 1.5, 2, 2, 2.5, 3, 3.5, 4.5]) * rng.uniform(0.8, 1.2) * blur_scale
    # Only blurred samples get a crisper target. Sharpening the others would put sharp input below bicubic.
    target = steepen_edges(hq, crispness * min((blur - 1) / 2, 1)) if blur > 1 else hq
    if subtitles and kind == "real" and rng.random() < subtitles:
        # Subtitles are sharp even on soft footage, so they must not change how much the rest is sharpened.
        hq = np.stack([cv2.GaussianBlur(frame, (0, 0), max(blur, 0.01)) for frame in hq])
        blur = 0
        draw_subtitles([target, hq], rng)
    return target, degrade(hq, blur, is_screen_content, rng)


def write_samples(folder: Path, out: Path, shards: int, crispness: float, subtitles: float, blur_scale: float, seed: int) -> None:
    """Writes the format of `oasis-data pack`, whose own search for clips would leave out the cuts."""
    rng = np.random.default_rng(seed)
    footage = Footage(folder, rng)
    out.mkdir(parents=True, exist_ok=True)
    for shard in range(shards):
        tensors = {}
        for number in range(shard * SAMPLES_PER_SHARD, (shard + 1) * SAMPLES_PER_SHARD):
            for name, clip in zip(("hq", "lq"), make_pair(footage, crispness, subtitles, blur_scale, rng)):
                tensors[f"{name}.{number:08}"] = np.ascontiguousarray(clip.transpose(3, 0, 1, 2))
        save_file(tensors, out / f"samples-{shard:06}.safetensors", {"format": "oasis-samples", "version": "1"})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    start = commands.add_parser("start", help="write the start model; then run oasis-convert verify --update on it")
    start.add_argument("model", type=Path, help="a model folder with a rescaler")
    start.add_argument("out", type=Path)
    soften = commands.add_parser("soften", help="write the final model; then run oasis-convert verify --update on it")
    soften.add_argument("model", type=Path, help="a model folder with a rescaler")
    soften.add_argument("out", type=Path)
    soften.add_argument("--strength", type=float, required=True, help="the factor for the decoder's last layer")
    samples = commands.add_parser("samples", help="write packed samples")
    samples.add_argument("footage", type=Path, help="a folder of videos and photos")
    samples.add_argument("out", type=Path)
    samples.add_argument("--shards", type=int, required=True, help=f"files of {SAMPLES_PER_SHARD} samples, 174 MB each")
    samples.add_argument("--crispness", type=float, required=True, help="how much the targets of blurred samples are sharpened")
    samples.add_argument("--subtitles", type=float, default=0, help="the fraction of real samples with sharp subtitles")
    samples.add_argument("--blur-scale", type=float, default=1, help="a factor for the blur of the LQ frames")
    samples.add_argument("--seed", type=int, required=True)
    arguments = parser.parse_args()
    cv2.setNumThreads(1)
    if arguments.command == "start":
        write_start(arguments.model, arguments.out)
    elif arguments.command == "soften":
        write_softened(arguments.model, arguments.out, arguments.strength)
    else:
        write_samples(arguments.footage, arguments.out, arguments.shards, arguments.crispness, arguments.subtitles,
                      arguments.blur_scale, arguments.seed)


if __name__ == "__main__":
    main()
