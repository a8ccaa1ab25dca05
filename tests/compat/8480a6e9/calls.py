"""Uses every public name of the Python package of 8480a6e9, with every keyword: this must keep working.

Run in a writable copy of this folder, it prints its results as JSON. calls.json holds those of the release.
"""

import copy
import json
import math
from pathlib import Path
from types import SimpleNamespace

import torch
from torch import Tensor

import oasis_vsr as ov

Results = dict[str, list[float]]

MODEL = "expressions/model"
METRICS = "psnr psnr_rgb psnr_y psnr_y_centred ssim ssim_y ssim_rgb luma_pulse colour_drift delta_e_16 edges".split()
METRICS_WITH_WEIGHTS = """lpips lpips_vgg dists clipiqa dover ewarp ewarp_evalcrafter ewarp_evalcrafter_255 ewarp_lai
                          ewarp_clean""".split()


def waves(*shape: int, step: float = 0.37) -> Tensor:
    """Values in [-1, 1] that need no random number generator."""
    return (step * torch.arange(math.prod(shape), dtype=torch.float64)).sin().float().view(shape)


def sample(tensor: Tensor) -> list[float]:
    """The shape, then 16 evenly spaced values."""
    values = tensor.detach().flatten()
    return [*tensor.shape, *values[torch.arange(16) * (len(values) - 1) // 15].tolist()]


def attention() -> Results:
    q, k, v = (waves(1, 2 * 4 * 4, 4, 16, step=step).requires_grad_() for step in (0.37, 0.11, 0.73))
    each = ov.attention(q, k, v, grid=(2, 4, 4), patterns=["global", "intra", "window:1x3x3", "dy == 0 and dx == 0"])
    each.square().sum().backward()
    assert q.grad is not None
    one = ov.attention(q=q, k=k, v=v, grid=[2, 4, 4], patterns="window:3x3x3")
    return {"one pattern": sample(one), "a pattern per head": sample(each), "gradient": sample(q.grad)}


def degrade() -> Results:
    """Only shapes: the pixels depend on the installed codecs."""
    hq = (waves(5, 3, 64, 64) + 1) / 2
    results: Results = {"default": [*ov.degrade(hq, seed=0).shape]}
    for pipeline in ("stage1", "stage2", "realbasicvsr", "light", Path("configs/degrade/light.yaml")):
        lq = ov.degrade(hq=(255 * hq).byte(), pipeline=pipeline, seed=1)
        assert lq.dtype == torch.uint8
        results[str(pipeline)] = [*lq.shape]
    return results


def upscale() -> Results:
    lq = (waves(5, 3, 16, 16) + 1) / 2
    upscaler = ov.Upscaler(model=Path(MODEL), device="cpu", dtype=torch.float32)
    assert upscaler.device == torch.device("cpu")
    return {
        "function": sample(ov.upscale(lq=lq, model=MODEL, dtype=torch.float32, chunk=5, tile=(64, 64))),
        "object": sample(upscaler(lq=lq, chunk=5, tile=(64, 64))),
        "defaults": [*ov.upscale(lq, "bicubic").shape, *ov.Upscaler("bicubic")(lq).shape],
    }


def metrics() -> Results:
    reference = (waves(1, 3, 64, 64, step=0.05).repeat(9, 1, 1, 1) + 1) / 2
    output = 0.9 * reference + 0.05 * waves(9, 3, 64, 64).abs()
    for name in METRICS_WITH_WEIGHTS:
        assert getattr(ov.metrics, name) == ov.metrics.Metric(name=name)
    results = {name: [getattr(ov.metrics, name)(output, reference)] for name in METRICS}
    keywords = {"protocol": "dove", "settings": ["frames.border=4"], "weights": None}
    results["keywords"] = [ov.metrics.psnr(output=output, reference=reference, **keywords)]
    results["scores"] = [ov.metrics.psnr_y.scores(output=output, reference=reference, **keywords)["psnr_y"]]
    return results


def network() -> Results:
    lq = waves(1, 3, 5, 16, 16)
    loaded = ov.load(model=MODEL, device="cpu", dtype=torch.float32)
    assert isinstance(loaded, ov.Network) and isinstance(loaded, torch.nn.Module)
    latent = loaded.project(lq=lq)
    restored = loaded.restore(latent=latent)
    frames = loaded(lq)
    (100 * frames.square().mean()).backward()
    copy.deepcopy(loaded).save(folder="saved")
    parts = {"projector": loaded.projector, "dit": loaded.dit, "decoder": loaded.decoder}
    return {
        "project": sample(latent),
        "restore": sample(restored),
        "decode": sample(loaded.decode(latent=restored, lq=lq)),
        "forward": sample(frames),
        "gradient": sample(loaded.get_parameter("projector.proj.weight").grad),
        "saved": sample(ov.Network(model="saved", device="cpu", dtype=torch.float32).forward(lq=lq)),
        **{f"{part}.{name}": [*each.shape] for part in parts for name, each in parts[part].named_parameters()},
    }


def diffusers() -> Results:
    lq = waves(1, 3, 5, 16, 16)
    parts = ov.diffusers.Parts(path="exported", device="cpu", dtype=torch.float32)
    latent = parts.project(lq=lq)

    # As much of a WanTransformer3DModel as the head map needs.
    processors: list[ov.diffusers.RoutedAttnProcessor] = []
    block = SimpleNamespace(attn1=SimpleNamespace(set_processor=processors.append))
    transformer = SimpleNamespace(rope=torch.nn.Identity(), blocks=[block], config=SimpleNamespace(num_attention_heads=2))
    ov.diffusers.apply_head_map(transformer=transformer, path="exported")
    patterns = ov.diffusers.RoutedAttnProcessor(patterns=processors[0].patterns).patterns
    x = waves(1, 2 * 4 * 4, 2, 16)
    return {
        "conditioning": [*parts.prompt.shape, *parts.timestep.tolist(), parts.sigma],
        "project": sample(latent),
        "decode": sample(parts.decode(latent=latent, lq=lq)),
        "head map": sample(ov.attention(x, x, x, grid=(2, 4, 4), patterns=patterns)),
    }


if __name__ == "__main__":
    assert isinstance(ov.__version__, str)
    calls = (attention, degrade, upscale, metrics, network, diffusers)
    results = {f"{call.__name__}: {name}": values for call in calls for name, values in call().items()}
    print("{\n" + ",\n".join(f"{json.dumps(name)}: {json.dumps(values)}" for name, values in results.items()) + "\n}")
