"""Small inputs and random models for compare.py. Needs only Python's standard library and FFmpeg."""

import array
import json
import math
import pathlib
import random
import re
import runpy
import shutil
import subprocess

from safetensors_io import Tensors, read_safetensors, read_tensors, write_tensors

# name: frames, filters, pixel format. All are cut from samples/noisy.mp4.
VIDEOS = {
    "in8.mkv": (7, "scale=160:90,crop=64:48", "yuv420p"),
    "in10.mkv": (5, "scale=160:90,crop=64:48", "yuv420p10le"),
    "odd.mkv": (5, "scale=160:90,crop=53:37:exact=1", "yuv420p"),
    "small.mkv": (5, "scale=160:90,crop=38:26", "yuv420p"),
    "one-frame.mkv": (1, "scale=160:90,crop=53:37:exact=1", "yuv420p"),
    "wide.mkv": (9, "scale=256:144,crop=104:32", "yuv420p"),
    "rgb.mkv": (5, "scale=160:90,crop=50:34", "bgr0"),
    "long.mkv": (20, "scale=128:72,crop=48:32", "yuv420p"),
    "cuts.mkv": (16, "scale=128:72,crop=48:32,negate=enable='between(n,3,5)',fps=2*source_fps", "yuv420p"),
    "hq.mkv": (20, "crop=160:128", "yuv420p"),
    "blurred.mkv": (20, "crop=160:128,gblur=1.5", "yuv420p"),
    "hdr.mkv": (5, "scale=160:90,crop=64:48,format=yuv420p10le,"
                   "setparams=color_trc=smpte2084:color_primaries=bt2020:colorspace=bt2020nc", "yuv420p10le"),
    "photo.png": (1, "format=rgb24,crop=45:31", "rgb24"),
    "alpha.png": (1, "format=rgb24,crop=45:31,format=gbrap16le,geq=r='r(X,Y)':g='g(X,Y)':b='b(X,Y)':a='X*1400'", "rgba64be"),
}
WAN = """format: 1
name: small-wan
trained: true
licence: none
provenance: random
timestep: 799
sigma: 0.799
precision: fp32
scale: 4
dit: {dim: 384, layers: 2, num_heads: 3, ffn_dim: 256, freq_dim: 64, text_dim: 8, text_len: 8, in_channels: 16, out_channels: 16}
latent: {channels: 16}
projector: {mode: native_2x}
decoder: {kind: wan_vae, dim: 8, num_res_blocks: 1}
prompt: zeros
"""
HEADS = "format: 1\nwindow: [3, 5, 5]\nlayers:\n  - [global, intra, window]\n  - [window, window, global]\n"
FLASHVSR = """family: flashvsr
projector: {mode: flashvsr, past: previous_clip, widths: [3, 6]}
decoder: {kind: flashvsr_tc, widths: [5, 5, 4, 4]}
stream: {chunk_latents: [4, 4], topk_ratio: 2.5, threshold: chunk, empty_rows: first, local_range: 11, cached_groups: 3}
color_fix: wavelet
"""


def noise(shape: list[int], deviation: float, mean: float = 0) -> tuple[list[int], array.array]:
    count = math.prod(shape)
    block = array.array("f", (random.gauss(mean, deviation) for _ in range(min(count, 50021))))
    return shape, (block * (count // len(block) + 1))[:count]


def random_network(shapes: dict[str, list[int]], gain: float) -> Tensors:
    def draw(name: str, shape: list[int]) -> tuple[list[int], array.array]:
        if name.startswith("lin") or name in ("alpha", "beta"):  # the weights of LPIPS and DISTS are positive
            return noise(shape, 0.01, 0.1)
        if math.prod(shape[1:]) > 1:
            return noise(shape, gain / math.sqrt(math.prod(shape[1:])))
        return noise(shape, 0.05, 1 if name.endswith(("weight", "gamma", "running_var")) else 0)

    return {name: draw(name, shape) for name, shape in shapes.items()}


def remove_checksums(card: pathlib.Path) -> None:
    card.write_text(card.read_text().split("files:")[0])


def enliven(model: pathlib.Path) -> None:
    """Randomises the all-zero last layers and biases of a new model, which would hide everything before them."""
    for path in sorted(model.glob("*.safetensors")):
        tensors = read_tensors(path)
        zeros = {name: shape for name, (shape, values) in tensors.items() if not any(values)}
        write_tensors(path, tensors | random_network(zeros, 0.3))
    card = model / "model.yaml"
    remove_checksums(card)
    card.write_text(card.read_text().replace("trained: false", "trained: true"))


def strengthen_attention(path: pathlib.Path) -> None:
    """Strengthens a new transformer's self-attention, which is too uniform and too weakly gated for faults to show."""
    tensors = read_tensors(path)
    for name, (shape, values) in tensors.items():
        if re.fullmatch(r"blocks\.\d+\.modulation", name):
            values[2 * shape[-1] : 3 * shape[-1]] = noise([shape[-1]], 0.3, 3)[1]
        if name.endswith("self_attn.norm_q.weight"):
            values[:] = noise(shape, 0.3, 2)[1]
    write_tensors(path, tensors)


def make_wan64(folder: pathlib.Path) -> None:
    """Writes a model with window heads of 64 channels, for which a small GPU uses the rolling kernel."""
    model = shutil.copytree(folder / "wan", folder / "wan64")
    (model / "model.yaml").write_text((model / "model.yaml").read_text().replace("num_heads: 3", "num_heads: 6"))
    (model / "head_map.yaml").write_text(re.sub(r"- \[.*\]", f"- {['window'] * 6}", HEADS))


def make_wan_masked(folder: pathlib.Path) -> None:
    """Writes a model with two expression masks: one uses offsets, the other coordinates."""
    model = shutil.copytree(folder / "wan", folder / "masked")
    heads = HEADS.replace("format: 1", "format: 2").replace("intra", "strided").replace("global]", "sink]")
    patterns = "patterns: {strided: dx % 2 == 0 and dy <= 1, sink: kt == 0 or dy == dx == 0}\n"
    (model / "head_map.yaml").write_text(heads + patterns)


def make_training_models(folder: pathlib.Path) -> None:
    """Writes variants of the models in whose gradients rounding errors stay small, so that small faults show."""
    # The gradient jumps by 1 - slope wherever rounding moves a value across the kink of a leaky ReLU.
    card = shutil.copytree(folder / "nano", folder / "smooth-nano") / "model.yaml"
    card.write_text(card.read_text().replace("negative_slope: 0.1", "negative_slope: 0.9"))
    # If a prompt's tokens are alike, the gradients of the cross-attention's queries and keys almost cancel.
    prompt = {"context": ([3, 8], array.array("f", (30 * math.sin(i * i) for i in range(24))))}
    for name in ("wan", "masked"):
        write_tensors(shutil.copytree(folder / name, folder / f"{name}-prompted") / "empty_prompt.safetensors", prompt)


def make_bright(model: pathlib.Path, folder: pathlib.Path) -> None:
    """Copies a trained model, and makes its output too bright.

    A trained model's gradients almost cancel over the pixels, so a single value that rounding moves across the kink of a
    ReLU changes them by up to a few percent. An error that all pixels share does not cancel.
    """
    shutil.copytree(model, folder)
    remove_checksums(folder / "model.yaml")
    path = next(path for path in folder.glob("*.safetensors") if path.stem in ("decoder", "network"))
    tensors = read_tensors(path)
    bias = tensors["head.bias" if path.stem == "decoder" else "body.18.bias"][1]
    bias[:] = array.array("f", (value + 0.2 for value in bias))
    write_tensors(path, tensors)


def make_wide_vae(programs: pathlib.Path, folder: pathlib.Path) -> None:
    """Writes a model whose VAE has an attention head of 264 channels, which is too wide for FlashAttention."""
    (folder / "like/model.yaml").write_text(WAN.replace("dim: 8, num_res", "dim: 8, dim_mult: [1, 2, 4, 33], num_res"))
    subprocess.run([programs / "oasis-convert", "init", "--like", folder / "like", folder / "wide-vae"], check=True)
    enliven(folder / "wide-vae")


def make_flashvsr(oasis: pathlib.Path, folder: pathlib.Path) -> None:
    """Writes a FlashVSR model from the small Wan's transformer and the projector and decoder of a golden case."""
    golden = read_tensors(oasis / "tests/golden/flashvsr_pipeline/plus_turbo.safetensors")
    model = folder / "flashvsr"
    model.mkdir()
    for part, prefix in (("projector", "weights.lq_proj."), ("decoder", "weights.tc_decoder.")):
        tensors = {name.removeprefix(prefix): each for name, each in golden.items() if name.startswith(prefix)}
        if part == "projector":
            tensors |= random_network({"linear_layers.0.weight": [384, 6], "linear_layers.0.bias": [384]}, 1)
        write_tensors(model / f"{part}.safetensors", tensors)
    write_tensors(model / "prompt.safetensors", {"context": noise([8, 8], 1)})
    (model / "dit.safetensors").write_bytes((folder / "wan/dit.safetensors").read_bytes())
    (model / "model.yaml").write_text(re.sub(r"(?m)^(projector|decoder|prompt):.*\n", "", WAN) + FLASHVSR)


def make_weight_files(oasis: pathlib.Path, folder: pathlib.Path, commands: str) -> None:
    """Writes the networks of tests/model/spandrel that `commands` name, by the formula of its make_fixtures.py."""
    for path in (oasis / "tests/model/spandrel").glob("*.safetensors"):
        if path.name not in commands:
            continue
        tensors = {}
        for index, (name, shape, gain, offset) in enumerate(json.loads(read_safetensors(path)[0]["__metadata__"]["tensors"]), 1):
            places = range(1009 * index, 1009 * index + math.prod(shape))
            tensors[name] = shape, array.array("f", ((i**3 % 65521 / 32760 - 1) * gain + offset for i in places))
        write_tensors(folder / path.name, tensors)
    # This network overflows in fp16 wherever the input is not black.
    first = [3e4] * (8 * 3 * 9)
    write_tensors(folder / "overflow.safetensors", {
        "body.0.weight": ([8, 3, 3, 3], array.array("f", first)), "body.0.bias": noise([8], 0),
        "body.1.weight": noise([8], 0), "body.2.weight": noise([12, 8, 3, 3], 1e-8), "body.2.bias": noise([12], 0),
    })


def make_videos(oasis: pathlib.Path, folder: pathlib.Path, names: set[str]) -> None:
    """Writes all the named videos and images in one call."""
    command: list[str | pathlib.Path] = ["ffmpeg", "-nostdin", "-v", "error", "-y", "-i", oasis / "samples/noisy.mp4"]
    for name in names:
        frames, filters, pixels = VIDEOS[name]
        codec = "ffv1" if name.endswith(".mkv") else "png"
        command += ["-an", "-frames:v", str(frames), "-vf", filters, "-pix_fmt", pixels, "-c:v", codec, folder / name]
    if names:
        subprocess.run(command, check=True)


def make_test_set(oasis: pathlib.Path, folder: pathlib.Path) -> None:
    """Writes two pairs of clips, so that each of two ranks scores one."""
    command: list[str | pathlib.Path] = ["ffmpeg", "-nostdin", "-v", "error", "-i", oasis / "samples/noisy.mp4"]
    for side, size in (("hq", 64), ("lq", 16)):
        (folder / side).mkdir(parents=True)
        for left in (0, 96):
            command += ["-an", "-frames:v", "2", "-vf", f"crop=160:128,crop=64:64:{left},scale={size}:{size}", "-pix_fmt", "bgr0",
                        "-c:v", "ffv1", folder / side / f"{left}.mkv"]
    subprocess.run(command, check=True)


def perturb(model: pathlib.Path, folder: pathlib.Path, seed: int) -> None:
    """Copies a model in fp32, and flips the last bit of a random half of its weights. Zeros stay zero."""
    generator = random.Random(seed)
    is_nonzero = bytes(byte & 0x7F != 0 for byte in range(256))  # for the byte with the sign and most of the exponent
    folder.mkdir(parents=True)
    for path in model.glob("*.yaml"):
        shutil.copyfile(path, folder / path.name)
    remove_checksums(folder / "model.yaml")
    for path in sorted(model.glob("*.safetensors")):
        tensors = {}
        for name, (shape, values) in read_tensors(path).items():
            raw = bytearray(values)
            flips = generator.getrandbits(8 * len(values)) & int.from_bytes(raw[3::4].translate(is_nonzero), "little")
            raw[::4] = (int.from_bytes(raw[::4], "little") ^ flips).to_bytes(len(values), "little")
            tensors[name] = shape, array.array("f", raw)
        write_tensors(folder / path.name, tensors)


def make_models(oasis: pathlib.Path, programs: pathlib.Path, folder: pathlib.Path, commands: str) -> None:
    random.seed(0)
    (folder / "like").mkdir()
    (folder / "like/model.yaml").write_text(WAN)
    (folder / "like/head_map.yaml").write_text(HEADS)
    for name, options in (("nano", ["--size", "nano"]), ("wan", ["--like", str(folder / "like")])):
        subprocess.run([programs / "oasis-convert", "init", *options, folder / name], check=True)
        enliven(folder / name)
    strengthen_attention(folder / "wan/dit.safetensors")
    subprocess.run([oasis / "tests/mock_cuda/add_prompt", folder / "wan"], check=True)
    make_wan64(folder)
    make_wan_masked(folder)
    make_training_models(folder)
    untrained = shutil.copytree(folder / "wan", folder / "untrained")
    (untrained / "model.yaml").write_text((untrained / "model.yaml").read_text().replace("trained: true", "trained: false"))
    make_flashvsr(oasis, folder)
    make_weight_files(oasis, folder, commands)
    if "wide-vae" in commands:
        make_wide_vae(programs, folder)


def make_metric_weights(oasis: pathlib.Path, folder: pathlib.Path, commands: str) -> None:
    """Writes random weights for the metrics. The large networks are written only if `commands` need them."""
    unused = ["realesr", "vgg16", "LPIPS_v0.1_vgg", "DISTS"]
    unused += [name for name, metric in (("DOVER", "dover"), ("clip", "clipiqa")) if metric not in commands]
    random.seed(0)
    (folder / "weights").mkdir()
    networks = runpy.run_path(str(oasis / "tests/mock_cuda/zero_weights"))["networks"]()
    for name, shapes in networks.items():
        if not name.startswith(tuple(unused)):
            tensors = random_network(shapes, 1)
            if name.startswith("raft"):  # RAFT stores these norms under two names
                tensors = {key: tensors.get(key.replace("downsample.1", "norm3"), each) for key, each in tensors.items()}
            write_tensors(folder / f"weights/{name}.safetensors", tensors)
    if "loss.dists" in commands:  # last, so that the other networks get the same values either way
        for name in ("vgg16-397923af", "DISTS_weights-f5e65c96"):
            write_tensors(folder / f"weights/{name}.safetensors", random_network(networks[name], 1.4))


def make(oasis: pathlib.Path, programs: pathlib.Path, folder: pathlib.Path, commands: str) -> None:
    """Writes what `commands` need. The models are written together, since they draw from one random sequence."""
    names = set(re.findall(r"\{in\}/([^/\s]+)", commands))
    make_videos(oasis, folder, names & VIDEOS.keys())
    if "weights" in names:
        make_metric_weights(oasis, folder, commands)
    if "test-set" in names:
        make_test_set(oasis, folder / "test-set")
    bright = {name for name in names if name.startswith("bright-")}
    for name in bright:
        make_bright(oasis / "models" / name.removeprefix("bright-"), folder / name)
    if names - {"weights", "test-set", *bright, *VIDEOS} or "start=start" in commands:
        make_models(oasis, programs, folder, commands)
